"""An authority and what it has signed, for checks with TLS."""

import subprocess


def certificate(folder, name, issuer=None, names="DNS:localhost"):
    """Writes NAME.pem and NAME.key: an authority, or with `issuer` a certificate for the names."""
    signed = ["-CA", f"{issuer}.pem", "-CAkey", f"{issuer}.key", "-addext", "basicConstraints=CA:FALSE",
              "-addext", f"subjectAltName={names}"]
    authority = ["-addext", "keyUsage=critical,keyCertSign,cRLSign"]  # Python 3.13 trusts no authority without this.
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", f"/CN={name}",
                    "-keyout", f"{name}.key", "-out", f"{name}.pem", *(signed if issuer else authority)],
                   cwd=folder, check=True, capture_output=True)


def tls_settings(folder):
    """Makes ca, server and client. Returns the settings of a broker that verifies clients who show a certificate."""
    certificate(folder, "ca")
    for name in ("server", "client"):
        certificate(folder, name, "ca")
    options = {"cacertfile": folder / "ca.pem", "certfile": folder / "server.pem", "keyfile": folder / "server.key",
               "verify": "verify_peer", "fail_if_no_peer_cert": "false"}
    return [f"ssl_options.{key} = {value}" for key, value in options.items()]
