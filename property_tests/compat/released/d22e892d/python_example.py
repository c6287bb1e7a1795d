import sys

import orders_pb2 as shop
from lockstep_client import Client, Error

token, *endpoints = sys.argv[1:]
with Client('shop.Orders', endpoints, metadata={'authorization': f'Bearer {token}'}) as client:
    order = client.call('Place', shop.PlaceRequest(cents=1250), shop.Order)
    with client.stream('Watch', shop.OrderId(id=order.id), shop.Order) as updates:
        final = next(update for update in updates if update.status != shop.PENDING)
    print(shop.Status.Name(final.status))  # PAID
    try:
        client.call('Get', shop.OrderId(id=0), shop.Order)
    except Error as error:
        print(error.code().name)  # NOT_FOUND
