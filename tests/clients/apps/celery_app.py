"""The Celery application: a worker imports it, and as a script it sends tasks. settings.py is the output of `redisctl uri --for celery`."""
from celery import Celery, signals
from events import repeat, report

app = Celery("celery_app")
app.config_from_object("settings")


@app.task(name="echo")
def echo(number: int) -> int:
    return number


# Celery sends this signal after it has stored the result.
@signals.task_success.connect
def succeeded(result: int, **_) -> None:
    report("ok", "consume", result)


@signals.task_failure.connect
@signals.task_internal_error.connect
def failed(exception: Exception, **_) -> None:
    report("error", "consume", repr(exception))


def push(number: int) -> int:
    echo.delay(number)
    return number


if __name__ == "__main__":
    # A task takes about 15 commands.
    repeat("push", 0.2, push)
