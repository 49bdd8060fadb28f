import os


def test_the_instance():
    assert os.environ["KITCHEN_INSTANCE"] == "web-linux"
