"""S3 servers on loopback: SeaweedFS, and a mock with a token service, whose faults a test sets."""

import base64
import collections
import dataclasses
import datetime
import hashlib
import hmac
import http.server
import json
import os
import re
import subprocess
import threading
import time
import urllib.parse
from pathlib import Path

from prod.testing.launcher.nodes import free_address

KEY_ID, SECRET = "graphdb-test", "a/secret+of=the-test"
ROLE = "arn:aws:iam::123456789012:role/graphdb+test"
PAGE_OBJECTS = 3
LARGE_PAGE_OBJECTS = 10_000
OBJECT_FIELDS = ("<LastModified>2026-01-02T03:04:05Z</LastModified><ETag>&#34;0&#34;</ETag><Owner>"
                 "<ID>0</ID><DisplayName>a</DisplayName></Owner><StorageClass>S</StorageClass>")
# What the mode flaky answers in turn. None stands for an answer that breaks off.
PASSING_FAULTS = ((503, "SlowDown"), (500, "InternalError"), None, (429, "TooManyRequests"),
                  (400, "RequestTimeout"), (502, ""), (400, "Throttling"))


def endpoints(address: str) -> dict[str, str]:
    """Every test sets both, so that no request can go to a default address."""
    return {"endpoint": f"http://{address}", "sts_endpoint": f"http://{address}"}


def s3_settings(folder: Path, address: str) -> dict[str, str]:
    """Returns the section backup.s3 of a config."""
    file = folder / "credentials"
    file.write_text(f"[default]\naws_access_key_id = {KEY_ID}\naws_secret_access_key = {SECRET}\n")
    return {**endpoints(address), "credentials_file": str(file)}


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


@dataclasses.dataclass
class Session:
    """Temporary credentials that the token service has issued."""
    secret: str
    token: str
    issued_at: float
    expires_at: float
    revoked: bool = False


class _Refusal(Exception):
    """Its arguments are the status, the error code and optionally the message."""


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "FaultyS3"

    def log_message(self, format: str, *args: object) -> None:
        pass

    def answer(self, status: int, body: bytes = b"") -> None:
        self.send_response(status)
        if status == 429 and "hot-key" in self.server.modes:
            self.send_header("Retry-After", "1")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def serve(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.awake.wait()
        try:
            with self.server.lock:
                self.inject_faults()
                result = self.assume_role(body) if self.command == "POST" else self.execute(body)
        except ConnectionAbortedError:
            self.close_connection = True
            if "down" not in self.server.modes:
                self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\nshort")
        except _Refusal as refusal:
            status, code, *message = refusal.args
            self.server.faults[code] += 1
            xml = f"<Error><Code>{code}</Code><Message>{''.join(message)}</Message></Error>"
            if self.command == "POST":
                xml = f"<ErrorResponse>{xml}</ErrorResponse>"
            self.answer(status, xml.encode() if code else b"")
        else:
            self.answer(200, result)

    def inject_faults(self) -> None:
        server = self.server
        if "down" in server.modes:
            server.faults["down"] += 1
            raise ConnectionAbortedError
        if server.status != 200:
            raise _Refusal(server.status, "Injected")
        if "flaky" not in server.modes:
            return
        server.tries[self.command, self.path] += 1
        if server.tries[self.command, self.path] % 2 == 1:
            fault = PASSING_FAULTS[server.faults["flaky"] % len(PASSING_FAULTS)]
            server.faults["flaky"] += 1
            raise _Refusal(*fault) if fault else ConnectionAbortedError()

    def assume_role(self, body: bytes) -> bytes:
        form, server = dict(urllib.parse.parse_qsl(body.decode())), self.server
        token = form.pop("WebIdentityToken", "")
        if not re.fullmatch(r"[\w+=,.@-]{2,64}", form.pop("RoleSessionName", "")) or form != {
                "Action": "AssumeRoleWithWebIdentity", "Version": "2011-06-15", "RoleArn": ROLE}:
            raise _Refusal(400, "ValidationError")
        if token != server.identity_token:
            raise _Refusal(400, "InvalidIdentityToken", f"cannot verify {token}")
        number, now = len(server.sessions), time.time()
        session = Session(f"hush/secret+{number}", f"hush/session+{number}=", now,
                          now + server.session_seconds)
        server.sessions[f"temporary{number}"] = session
        end = datetime.datetime.fromtimestamp(session.expires_at, datetime.timezone.utc)
        return ('<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/'
                '2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>'
                f"<AccessKeyId>temporary{number}</AccessKeyId>"
                f"<SecretAccessKey>{session.secret}</SecretAccessKey>"
                f"<SessionToken>\n  {session.token}\n</SessionToken>"
                f"<Expiration>{end:%Y-%m-%dT%H:%M:%S.%fZ}</Expiration></Credentials>"
                "</AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>").encode()

    def authenticate(self, body: bytes) -> None:
        """Checks the credentials and the signature of version 4."""
        found = re.search(r"Credential=([^/]+)/(\S+), *SignedHeaders=(\S+), *Signature=(\w+)",
                          self.headers.get("Authorization", ""))
        if found is None:
            raise _Refusal(403, "AccessDenied")
        key_id, scope, names, signature = found.groups()
        session = self.server.sessions.get(key_id)
        if session is None and key_id != KEY_ID:
            raise _Refusal(403, "InvalidAccessKeyId")
        if session and (session.revoked or self.headers["x-amz-security-token"] != session.token):
            raise _Refusal(400, "ExpiredToken", session.token)
        url = urllib.parse.urlsplit(self.path)
        request = "\n".join([self.command, url.path, "&".join(sorted(url.query.split("&"))),
                             *(f"{name}:{self.headers[name]}" for name in names.split(";")),
                             "", names, hashlib.sha256(body).hexdigest()])
        signed = "\n".join(["AWS4-HMAC-SHA256", self.headers["x-amz-date"], scope,
                            hashlib.sha256(request.encode()).hexdigest()])
        key = f"AWS4{session.secret if session else SECRET}".encode()
        for part in (*scope.split("/"), signed):
            key = hmac.digest(key, part.encode(), "sha256")
        if key.hex() != signature:
            raise _Refusal(403, "SignatureDoesNotMatch")

    def execute(self, body: bytes) -> bytes:
        self.authenticate(body)
        url = urllib.parse.urlsplit(self.path)
        key = url.path.split("/", 2)[2]
        if self.command == "PUT":
            self.put(key, body)
        elif self.command == "DELETE":
            self.server.objects.pop(key, None)
        elif url.query:
            if "no-list" in self.server.modes:
                raise _Refusal(403, "AccessDenied")
            return self.listing(dict(urllib.parse.parse_qsl(url.query)))
        elif key not in self.server.objects:
            raise _Refusal(404, "NoSuchKey")
        return self.server.objects[key] if self.command == "GET" else b""

    def put(self, key: str, body: bytes) -> None:
        server, checksum = self.server, self.headers["Content-MD5"]
        if checksum is None and "locked" in server.modes:
            raise _Refusal(400, "InvalidRequest", "a bucket with Object Lock needs a checksum")
        if checksum not in (None, base64.b64encode(hashlib.md5(body).digest()).decode()):
            raise _Refusal(400, "BadDigest")
        if "hot-key" in server.modes and time.monotonic() < server.hot_until.get(key, 0):
            raise _Refusal(429, "TooManyRequests")
        server.hot_until[key] = time.monotonic() + 1
        server.objects[key] = body

    def listing(self, query: dict[str, str]) -> bytes:
        found = sorted((key, len(body)) for key, body in list(self.server.objects.items())
                       if key.startswith(query["prefix"]) and key > query.get("start-after", ""))
        modes, count, fields = self.server.modes, PAGE_OBJECTS, ""
        if "large-pages" in modes:
            count, fields = LARGE_PAGE_OBJECTS, OBJECT_FIELDS
        if "no-max-keys" not in modes:
            count = min(count, int(query.get("max-keys", count)))
        self.server.largest_page = max(self.server.largest_page, len(found[:count]))
        rows = "".join(f"<Contents><Key>{key}</Key><Size>{size}</Size>{fields}</Contents>"
                       for key, size in found[:count])
        more = json.dumps(len(found) > count)
        page = (f'<?xml version="1.0"?><ListBucketResult><IsTruncated>{more}</IsTruncated>'
                f"{rows}</ListBucketResult>").encode()
        return page[:-30] if "cut-list" in modes else page

    do_GET = do_PUT = do_POST = do_DELETE = serve


class FaultyS3(http.server.ThreadingHTTPServer):
    """Answers every request with `status` unless that is 200, and none while `awake` is clear.

    `modes` may hold these words:
      locked   A write needs a checksum, as with Object Lock.
      hot-key  An object can be written only once a second.
      flaky    Every request fails once, with one of PASSING_FAULTS.
      down     Connections are closed without an answer.
      no-list  Listing is forbidden.
      large-pages  A list has up to 10,000 objects with all fields, as before SeaweedFS 3.96.
      no-max-keys  The parameter max-keys is ignored.
      cut-list     A list lacks its end.

    The token service accepts `identity_token`. Its sessions stay valid until they are revoked.
    """

    def __init__(self, *modes: str) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.address = f"127.0.0.1:{self.server_port}"
        self.objects: dict[str, bytes] = {}
        self.status = 200
        self.largest_page = 0
        self.modes = set(modes)
        self.identity_token = "hush.first.token"
        self.session_seconds = 3600
        self.sessions: dict[str, Session] = {}  # by key id
        self.faults: collections.Counter[str] = collections.Counter()  # by error code or mode
        self.tries: collections.Counter[tuple[str, str]] = collections.Counter()
        self.hot_until: dict[str, float] = {}
        self.lock = threading.Lock()
        self.awake = threading.Event()
        self.awake.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop(self) -> None:
        self.awake.set()
        self.shutdown()
