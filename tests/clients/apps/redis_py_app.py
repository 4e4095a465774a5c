"""The redis-py application. settings.py is the output of `redisctl uri --for redis-py`."""
import threading

from events import repeat, report
from settings import blocking, redis


def transaction(_: int) -> int:
    return redis.pipeline().incr("redis-py:multi").incr("redis-py:multi-twin").execute()[0]


def push(number: int) -> int:
    redis.rpush("redis-py:queue", number)
    return number


def consume(_: int) -> int | None:
    item = blocking.blpop("redis-py:queue", 10)
    return item and int(item[1])


def publish(number: int) -> int:
    redis.publish("redis-py:channel", number)
    return number


def subscribe(_: int) -> None:
    with blocking.pubsub(ignore_subscribe_messages=True) as subscriber:
        subscriber.subscribe("redis-py:channel")
        for message in subscriber.listen():
            report("ok", "subscribe", int(message["data"]))


script = redis.register_script("return redis.call('INCR', KEYS[1])")
for workload in (("counter", 0.04, lambda _: redis.incr("redis-py:counter")), ("multi", 0.33, transaction),
                 ("lua", 0.19, lambda _: script(["redis-py:lua"])), ("push", 0.21, push), ("consume", 0, consume), ("publish", 0.1, publish),
                 ("subscribe", 0, subscribe)):
    threading.Thread(target=repeat, args=workload).start()
