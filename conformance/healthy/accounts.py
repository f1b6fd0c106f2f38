"""A Celery application that knows nothing of Coney. With arguments, it sends a task for each ACCOUNT:NUMBER:DELAY."""

import os
import sys
import time

from celery import Celery

app = Celery("accounts", broker=os.environ["AMQP_URL"])
app.conf.update(task_acks_late=True, worker_prefetch_multiplier=1, task_default_queue="accounts")


@app.task(name="book")
def book(job):
    began = time.time()
    time.sleep(0.05)
    os.write(1, f"done {job} {began} {time.time()}\n".encode())


if __name__ == "__main__":
    for each in sys.argv[1:]:
        account, _, delay = each.split(":")
        book.apply_async([each], headers={"account": account}, countdown=int(delay) or None)
