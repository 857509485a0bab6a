"""Requests that the `tablestore` package cannot send, and a mock endpoint whose shards split."""

import base64
import hashlib
import hmac
import http.client
import http.server
import struct
import threading
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace

from google.protobuf import descriptor_pb2, message_factory
from tablestore.plainbuffer.plain_buffer_builder import PlainBufferBuilder
from tablestore.protobuf import table_store_pb2

ID, SECRET = "the-id", "the-secret"


def messages():
    """The package's messages, with the fields of the stream calls that only the other SDKs declare."""
    file = descriptor_pb2.FileDescriptorProto.FromString(table_store_pb2.DESCRIPTOR.serialized_pb)
    declared = {message.name: message for message in file.message_type}
    for message, name, number, kind in [
        ("GetShardIteratorRequest", "timestamp", 3, "TYPE_INT64"),
        ("GetShardIteratorRequest", "token", 4, "TYPE_STRING"),
        ("GetShardIteratorResponse", "next_token", 2, "TYPE_STRING"),
        ("GetStreamRecordResponse", "may_more_record", 4, "TYPE_BOOL"),
    ]:
        if all(field.name != name for field in declared[message].field):
            declared[message].field.add(name=name, number=number, type=kind, label="LABEL_OPTIONAL")
    classes = {name.rpartition(".")[2]: made for name, made in message_factory.GetMessages([file]).items()}
    return SimpleNamespace(**vars(table_store_pb2) | classes)


pb = messages()


def body_headers(body, minutes_ago=0):
    date = datetime.now(UTC) - timedelta(minutes=minutes_ago)
    digest = base64.b64encode(hashlib.md5(body).digest()).decode()
    return {"x-ots-date": date.strftime("%Y-%m-%dT%H:%M:%S.000Z"), "x-ots-contentmd5": digest}


def signature(before, headers, after, secret=SECRET):
    text = before + "".join(f"{name}:{value}\n" for name, value in sorted(headers.items())) + after
    return base64.b64encode(hmac.digest(secret.encode(), text.encode(), "sha1")).decode()


def request_headers(operation, body, minutes_ago=0):
    headers = body_headers(body, minutes_ago)
    headers |= {"x-ots-apiversion": "2015-12-31", "x-ots-accesskeyid": ID, "x-ots-instancename": "inst"}
    return headers | {"x-ots-signature": signature(f"/{operation}\nPOST\n\n", headers, "")}


class Wire:
    """One connection to an endpoint."""

    def __init__(self, port):
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=20)

    def post(self, operation, body, headers=None):
        """Gives the status, and the body or the code of the error."""
        self.connection.request("POST", "/" + operation, body, headers or request_headers(operation, body))
        response = self.connection.getresponse()
        answer = response.read()
        return response.status, answer if response.status == 200 else pb.Error.FromString(answer).code

    def call(self, operation, **fields):
        status, answer = self.post(operation, getattr(pb, operation + "Request")(**fields).SerializeToString())
        assert status == 200, answer
        return getattr(pb, operation + "Response").FromString(answer)


def stream_record(key, time, row_index):
    """A put of the column `c`, with its place in the stream before the row's checksum."""
    row = bytes(PlainBufferBuilder.serialize_for_put_row([("k", key)], [("c", 1, 5)]))
    place = struct.pack("<BiBiBiBqBi", 11, 24, 12, 19, 13, 7, 14, time * 1000, 15, row_index)
    return {"action_type": pb.PUT_ROW, "record": row[:-2] + place + row[-2:]}


class MockEndpoint(http.server.HTTPServer):
    """Has the table `t`. It lists one shard at a time, and gives an empty page before each page of two records."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), MockHandler)
        self.shards = {}  # id: (parents, [(key, milliseconds)]); a shard with children is closed
        self.trimmed = {}  # id: the number of records that have expired
        self.status = {}
        self.secret = SECRET
        self.before = lambda operation, request: None  # may give the status and the code of an error
        threading.Thread(target=self.serve_forever, args=[0.01], daemon=True).start()

    def answer(self, operation, request):
        if operation == "DescribeTable":
            names = ["k"] if request.table_name == "t" else ["StreamId", "StatusType", "StatusValue"]
            meta = {"table_name": request.table_name, "primary_key": [{"name": n, "type": pb.STRING} for n in names]}
            stream = {"enable_stream": True, "stream_id": "s", "expiration_time": 24}
            return {"table_meta": meta, "stream_details": stream}
        if operation == "PutRow":
            self.status[request.row.split(b"DataxJobDesc")[1][:48]] = request.row
            return {}
        if operation == "GetRow":
            return {"row": self.checkpoint(request.primary_key.split(b"DataxJobDesc")[1][:45])}
        if operation == "DescribeStream":
            ids = [name for name in sorted(self.shards) if name >= request.inclusive_start_shard_id]
            parents = dict(zip(["parent_id", "parent_sibling_id"], self.shards[ids[0]][0], strict=False))
            return {"shards": [{"shard_id": ids[0], **parents}], "next_shard_id": ids[1] if ids[1:] else None}
        if operation == "GetShardIterator":
            iterator = f"{request.shard_id} {self.trimmed.get(request.shard_id, 0)} empty"
            return {"shard_iterator": iterator} if request.token else {"shard_iterator": "", "next_token": "more"}
        return self.page(*request.shard_iterator.split(), min(request.limit, 2))

    def checkpoint(self, key):
        row = next((row for stored, row in self.status.items() if stored.startswith(key)), None)
        if row is None:
            return b""
        start = row.index(b"remote")
        text = row[start : start + struct.unpack("<i", row[start - 4 : start])[0]].decode()
        return bytes(PlainBufferBuilder.serialize_for_put_row([("k", "")], [("Checkpoint", text, 5)]))

    def page(self, shard, offset, kind, limit):
        start, records = int(offset), self.shards[shard][1]
        if start < self.trimmed.get(shard, 0):
            return 404, "OTSTrimmedDataAccess"
        if kind == "empty":
            return {"next_shard_iterator": f"{shard} {start} full", "may_more_record": True}
        page = [stream_record(*record, start + n) for n, record in enumerate(records[start : start + limit])]
        has_ended = not page and any(shard in parents for parents, _ in self.shards.values())
        iterator = None if has_ended else f"{shard} {start + len(page)} empty"
        return {"stream_records": page, "next_shard_iterator": iterator}


class MockHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        operation = self.path[1:]
        request = getattr(pb, operation + "Request").FromString(self.rfile.read(int(self.headers["Content-Length"])))
        answer = self.server.before(operation, request) or self.server.answer(operation, request)
        is_error = isinstance(answer, tuple)
        message = pb.Error(code=answer[1]) if is_error else getattr(pb, operation + "Response")(**answer)
        body = message.SerializePartialToString()
        headers = body_headers(body)
        headers["Authorization"] = f"OTS {ID}:{signature('', headers, self.path, self.server.secret)}"
        self.send_response(answer[0] if is_error else 200)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        pass
