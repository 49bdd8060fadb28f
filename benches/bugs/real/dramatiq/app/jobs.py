"""A web application that stores jobs, and the actor that finishes them."""
# mypy: disable-error-code="import-not-found, misc, name-defined"
import dramatiq
from dramatiq.brokers.rabbitmq import RabbitmqBroker
from flask import Flask
from flask_sqlalchemy import SQLAlchemy

app = Flask(__name__)
app.config["SQLALCHEMY_DATABASE_URI"] = "postgresql+psycopg2://postgres:secret@postgres/postgres"
db = SQLAlchemy(app)
dramatiq.set_broker(RabbitmqBroker(url="amqp://jobs:secret@rabbitmq:5672"))


class Job(db.Model):
    name = db.Column(db.Text, primary_key=True)
    state = db.Column(db.Text, nullable=False, default="waiting")


@dramatiq.actor
def finish(name: str) -> None:
    with app.app_context():
        db.session.get_one(Job, name).state = "done"
        db.session.commit()


@app.cli.command("create-tables")
def create_tables() -> None:
    db.create_all()


@app.get("/")
def count_jobs() -> str:
    return f"{db.session.query(Job).count()} jobs"


@app.post("/jobs/<name>")
def create_job(name: str) -> str:
    db.session.add(Job(name=name))
    db.session.commit()
    finish.send(name)
    return "waiting"


@app.get("/jobs/<name>")
def show_job(name: str) -> str:
    return str(db.get_or_404(Job, name).state)
