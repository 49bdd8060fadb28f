# mypy: disable-error-code="import-not-found, import-untyped, misc"
from celery import Celery

app = Celery("jobs")
app.config_from_object("django.conf:settings", namespace="CELERY")


@app.task
def finish(name: str) -> None:
    from .models import Job

    Job.objects.filter(name=name).update(state="done")
