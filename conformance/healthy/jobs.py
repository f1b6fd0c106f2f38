"""A Celery application with task events, results and scheduled tasks. As a program, it is the client."""

import contextlib
import os
import time

from amqp.exceptions import AMQPError
from celery import Celery
from kombu.exceptions import OperationalError

app = Celery("jobs", broker=[f"amqp://{address}" for address in os.environ["ADDRESSES"].split(",")], backend="rpc://")
app.conf.update(broker_connection_retry_on_startup=True, broker_channel_error_retry=True, worker_send_task_events=True,
                task_send_sent_event=True)


@app.task(name="work")
def work() -> None:
    print("handled", flush=True)


def send_tasks() -> None:
    for _ in range(3):  # More could fill a prefetch that the worker is unable to raise.
        work.apply_async(countdown=900, queue="reminders")
    for number in range(1100):
        work.delay()
        if number == 50:
            print("sent", flush=True)
    while True:
        with contextlib.suppress(OSError, AMQPError, OperationalError):
            work.delay()
            app.control.broadcast("enable_events")
        time.sleep(0.2)


if __name__ == "__main__":
    send_tasks()
