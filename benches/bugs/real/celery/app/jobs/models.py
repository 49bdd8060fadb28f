# mypy: disable-error-code="import-not-found, import-untyped, misc"
from django.db import models


class Job(models.Model):
    name = models.TextField(unique=True)
    state = models.TextField(default="waiting")
