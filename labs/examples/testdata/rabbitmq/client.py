import lab
import pika
from pika.adapters.blocking_connection import BlockingChannel


@lab.per_node
def channel(node: str) -> BlockingChannel:
    opened = pika.BlockingConnection(pika.ConnectionParameters(node)).channel()
    opened.confirm_delivery()
    return opened


def setup(node: str) -> None:
    channel(node).queue_declare("items", durable=True, arguments={"x-queue-type": lab.set["queue"]})


def enqueue(node: str, value: int) -> None:
    channel(node).basic_publish("", "items", str(value), mandatory=True)


def dequeue(node: str) -> int | None:
    delivery, _, body = channel(node).basic_get("items")
    if delivery is None:
        return None
    channel(node).basic_ack(delivery.delivery_tag)
    return int(body)
