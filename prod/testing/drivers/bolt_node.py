"""Starts a single node with a Bolt port."""

from typing import Any, Sequence

from prod.testing.launcher.nodes import Cluster, free_address


def start_bolt_node(cluster: Cluster, tls: bool, origins: Sequence[str],
                    **sections: dict[str, Any]) -> tuple[str, str]:
    """Returns the address of the port, and the file of its CA or "" without TLS."""
    address = free_address()
    bolt: dict[str, Any] = {"listen_addr": address}
    if origins:
        bolt["allowed_origins"] = list(origins)
    certs = cluster.folder / "certs"
    if tls:
        cluster.cli("cert", "ca", "--dir", certs)
        cluster.cli("cert", "node", "node1", "--host", address.split(":")[0], "--dir", certs)
        bolt["tls"] = {"enabled": True, "cert_file": f"{certs}/node1.crt",
                       "key_file": f"{certs}/node1.key"}
    cluster.more = lambda node: {"bolt": bolt, **sections}
    cluster.start()
    return address, f"{certs}/ca.crt" if tls else ""
