"""Migrates the application, uses it, and then does both for a second version of its models."""
import io
import os
import subprocess
import sys

import django
from django.conf import settings
from django.core.management import call_command

settings.configure(
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "django", "USER": "root", "HOST": "127.0.0.1"}},
    INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", "library"],
    DEFAULT_AUTO_FIELD="django.db.models.AutoField",
    SECRET_KEY="unused",
    USE_TZ=True,
)
django.setup()

from django.contrib.postgres.search import SearchVector
from django.db import IntegrityError, connection, transaction
from django.db.models import F, Sum
from library.models import Loan, Member

call_command("makemigrations", "library")
call_command("migrate")

if "SECOND_VERSION" not in os.environ:
    with transaction.atomic():  # the foreign key is deferred, so the loan may come first
        Loan.objects.create(member_id=7, title="Running with Cats", days=15)
        Member.objects.create(id=7, name="ann", interests={"genre": "pets"})
    try:
        Loan.objects.create(member_id=7, title="Running with Cats")
        raise AssertionError("the unique constraint was not enforced")
    except IntegrityError:
        pass
    with transaction.atomic():
        Member.objects.select_for_update().get(interests__genre="pets").loans.update(days=F("days") / 2)
    assert Loan.objects.annotate(words=SearchVector("title", config="english")).filter(words="cat runs").exists()
    subprocess.run([sys.executable, "-B", __file__], env={**os.environ, "SECOND_VERSION": "1"}, check=True)
else:
    assert list(Member.objects.annotate(n=Sum("loans__days")).values_list("name", "n")) == [("ann", 7)]
    assert [loan.renewed for loan in Loan.objects.iterator()] == [False]
    with connection.cursor() as cursor:
        assert connection.introspection.get_constraints(cursor, "library_loan")["one_copy"]["columns"] == ["member_id", "title"]
    models = io.StringIO()
    call_command("inspectdb", "library_member", "library_loan", stdout=models)
    assert "ForeignKey(LibraryMember" in models.getvalue() and "days = models.BigIntegerField" in models.getvalue(), models.getvalue()
    call_command("migrate", "library", "zero")
