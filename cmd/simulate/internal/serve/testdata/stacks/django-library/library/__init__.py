"""A small Django application for .ci/stacks."""
