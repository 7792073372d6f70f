import os

from django.db import models


class Member(models.Model):
    name = models.CharField(max_length=40, unique=True)
    interests = models.JSONField(default=dict)


class Loan(models.Model):
    member = models.ForeignKey(Member, on_delete=models.CASCADE, related_name="loans")
    title = models.TextField(db_index=True)
    if "SECOND_VERSION" in os.environ:
        days = models.BigIntegerField(default=14)
        renewed = models.BooleanField(default=False)
    else:
        days = models.PositiveIntegerField(default=14)

    class Meta:
        constraints = [models.UniqueConstraint(fields=["member", "title"], name="one_copy")]
