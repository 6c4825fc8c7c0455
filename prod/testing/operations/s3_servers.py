"""S3 servers on loopback: SeaweedFS, and a small one whose faults a test chooses."""

import http.server
import json
import os
import subprocess
import threading
import urllib.parse
from pathlib import Path

from prod.testing.launcher.nodes import free_address

KEY_ID, SECRET = "graphdb-test", "a/secret+of=the-test"
PAGE_OBJECTS = 3


def s3_settings(folder: Path, address: str) -> dict[str, str]:
    """Returns the section backup.s3 of a config."""
    file = folder / "credentials"
    file.write_text(f"[default]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {SECRET}\n")
    return {"endpoint": f"http://{address}", "credentials_file": str(file)}


class Seaweed:
    """It checks signatures, and creates a bucket when an admin first writes to it."""

    def __init__(self, folder: Path) -> None:
        self.address = free_address()
        self.host = self.address.split(":")[0]
        identities = folder / "s3.json"
        identities.write_text(json.dumps({"identities": [{
            "name": "test", "credentials": [{"accessKey": KEY_ID, "secretKey": SECRET}],
            "actions": ["Admin", "Read", "Write", "List"]}]}))
        ports = {f"{part}.port{kind}": free_address(self.host).split(":")[1]
                 for part in ("master", "volume", "filer", "s3") for kind in ("", ".grpc")}
        ports.update({"s3.port": self.address.split(":")[1], "s3.port.iceberg": "0"})
        with open(folder / "log", "ab") as log:
            self.process = subprocess.Popen(
                ["weed", "server", "-s3", f"-s3.config={identities}", f"-dir={folder}",
                 f"-ip={self.host}", f"-ip.bind={self.host}", "-master.telemetry=false",
                 "-master.volumeSizeLimitMB=64", "-volume.max=32",
                 *(f"-{name}={port}" for name, port in ports.items())],
                cwd=folder, env={"HOME": str(folder)}, executable=self.program(),
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    @staticmethod
    def program() -> str | None:
        """tools/test sets the variable if `weed` is on the PATH."""
        return os.environ.get("GRAPHDB_WEED")

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: "FaultyS3"

    def log_message(self, format: str, *args: object) -> None:
        pass

    def answer(self, status: int, body: bytes = b"") -> None:
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def serve(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        url = urllib.parse.urlsplit(self.path)
        key = url.path.split("/", 2)[2]
        objects = self.server.objects
        self.server.awake.wait()
        if self.server.status != 200:
            return self.answer(self.server.status, b"<Error><Code>Injected</Code></Error>")
        if self.command == "PUT":
            objects[key] = body
        elif self.command == "DELETE":
            objects.pop(key, None)
        elif url.query:
            return self.answer(200, self.listing(dict(urllib.parse.parse_qsl(url.query))))
        elif key not in objects:
            return self.answer(404, b"<Error><Code>NoSuchKey</Code></Error>")
        return self.answer(200, objects[key] if self.command == "GET" else b"")

    def listing(self, query: dict[str, str]) -> bytes:
        found = sorted((key, len(body)) for key, body in list(self.server.objects.items())
                       if key.startswith(query["prefix"]) and key > query.get("start-after", ""))
        rows = "".join(f"<Contents><Key>{key}</Key><Size>{size}</Size></Contents>"
                       for key, size in found[:PAGE_OBJECTS])
        more = json.dumps(len(found) > PAGE_OBJECTS)
        return (f'<?xml version="1.0"?><ListBucketResult><IsTruncated>{more}</IsTruncated>'
                f"{rows}</ListBucketResult>").encode()

    do_GET = do_PUT = do_DELETE = serve


class FaultyS3(http.server.ThreadingHTTPServer):
    """Answers every request with `status` unless that is 200, and none while `awake` is clear."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.address = f"127.0.0.1:{self.server_port}"
        self.objects: dict[str, bytes] = {}
        self.status = 200
        self.awake = threading.Event()
        self.awake.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop(self) -> None:
        self.awake.set()
        self.shutdown()
