"""The session scenario (clients/README.md) with the Python client that the first argument names.

None of these clients renews a lease or a token by itself, so each renewal logs in again.
"""

import asyncio
import os
import sys
import threading
import time
from urllib.parse import urlparse

# The generated code of etcd3 is too old for protobuf's native implementation.
os.environ["PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION"] = "python"
# These would override the CA file of a requests session.
for variable in ("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"):
    os.environ.pop(variable, None)

NAME, URL, CA_FILE, KEY = sys.argv[1:5]
ADDRESS = {"host": urlparse(URL).hostname, "port": urlparse(URL).port}
USER, PASSWORD, PREFIX, TTL = "app", "app-password", "app/events/", 30


def keep_alive(renew):
    def run():
        while True:
            time.sleep(TTL / 6)
            try:
                renew()
            except Exception as error:
                print("renewal:", repr(error), file=sys.stderr, flush=True)

    threading.Thread(target=run).start()


def run_etcd3():
    import etcd3

    def connect():
        return etcd3.client(**ADDRESS, ca_cert=CA_FILE, user=USER, password=PASSWORD)

    client = connect()
    lease = client.lease(TTL)
    keep_alive(lambda: list(connect().refresh_lease(lease.id)))
    events, _cancel = client.watch_prefix(PREFIX, start_revision=1)
    client.put(KEY, "", lease=lease)
    for event in events:
        print(event.mod_revision, len(event.value), flush=True)


def run_etcd3gw():
    import etcd3gw

    client = etcd3gw.client(**ADDRESS, protocol="https", ca_cert=CA_FILE)

    def log_in():
        client.session.headers.pop("Authorization", None)
        response = client.post(client.get_url("/auth/authenticate"), json={"name": USER, "password": PASSWORD})
        client.session.headers["Authorization"] = response["token"]

    log_in()
    lease = client.lease(TTL)
    events, _cancel = client.watch_prefix(PREFIX, start_revision=1)
    client.put(KEY, "", lease=lease)
    keep_alive(lambda: (log_in(), lease.refresh()))
    for event in events:
        print(event["kv"]["mod_revision"], len(event["kv"].get("value", b"")), flush=True)


async def run_aetcd():
    import aetcd

    def connect():
        return aetcd.Client(**ADDRESS, username=USER, password=PASSWORD)

    async def renew():
        async with connect() as renewer:
            await renewer.refresh_lease(lease.id)

    client, loop = connect(), asyncio.get_running_loop()
    lease = await client.lease(TTL)
    keep_alive(lambda: asyncio.run_coroutine_threadsafe(renew(), loop).result())
    events = await client.watch_prefix(PREFIX.encode(), start_revision=1)
    await client.put(KEY.encode(), b"", lease=lease.id)
    try:
        async for event in events:
            print(event.kv.mod_revision, len(event.kv.value), flush=True)
    except Exception as error:
        print("watch:", repr(error), file=sys.stderr, flush=True)
    await loop.create_future()


{"etcd3": run_etcd3, "etcd3gw": run_etcd3gw, "aetcd": lambda: asyncio.run(run_aetcd())}[NAME]()
