# mypy: disable-error-code="import-not-found, import-untyped, misc"
from django.http import HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404
from django.urls import path

from . import finish
from .models import Job


def job(request: HttpRequest, name: str) -> HttpResponse:
    if request.method == "POST":
        Job.objects.create(name=name)
        finish.delay(name)
    return HttpResponse(get_object_or_404(Job, name=name).state)


def list_done(request: HttpRequest) -> HttpResponse:
    return HttpResponse("\n".join(Job.objects.filter(state="done").values_list("name", flat=True)))


urlpatterns = [
    path("", lambda request: HttpResponse(f"{Job.objects.count()} jobs")),
    path("jobs/<name>", job),
    path("done", list_done),
]
