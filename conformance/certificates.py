"""An authority and what it has signed, for checks with TLS."""

import subprocess


def certificate(folder, name, issuer=None, names="DNS:localhost", crl_url=None):
    """Writes NAME.pem and NAME.key: an authority, or with `issuer` a certificate for the names."""
    signed = ["-CA", f"{issuer}.pem", "-CAkey", f"{issuer}.key", "-addext", "basicConstraints=CA:FALSE",
              "-addext", f"subjectAltName={names}"]
    if crl_url:
        signed += ["-addext", f"crlDistributionPoints=URI:{crl_url}"]
    authority = ["-addext", "keyUsage=critical,keyCertSign,cRLSign"]  # Python 3.13 trusts no authority without this.
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", f"/CN={name}",
                    "-keyout", f"{name}.key", "-out", f"{name}.pem", *(signed if issuer else authority)],
                   cwd=folder, check=True, capture_output=True)


def revocation_list(folder, issuer, *revoked, is_delta=False):
    """Returns the issuer's list in PEM."""
    (folder / "index").write_text("")
    delta = "crl_extensions = delta\n[delta]\n2.5.29.27 = critical,ASN1:INTEGER:1\n" if is_delta else ""
    (folder / "ca.conf").write_text("[ca]\ndefault_ca = ca\ndatabase = index\ndefault_md = sha256\n" + delta)
    command = ["openssl", "ca", "-config", "ca.conf", "-cert", f"{issuer}.pem", "-keyfile", f"{issuer}.key"]
    for name in revoked:
        subprocess.run([*command, "-revoke", f"{name}.pem"], cwd=folder, check=True, capture_output=True)
    return subprocess.run([*command, "-gencrl", "-crldays", "2"], cwd=folder, check=True, capture_output=True).stdout


def tls_settings(folder):
    """Makes ca, server and client. Returns the settings of a broker that verifies clients who show a certificate."""
    certificate(folder, "ca")
    for name in ("server", "client"):
        certificate(folder, name, "ca")
    options = {"cacertfile": folder / "ca.pem", "certfile": folder / "server.pem", "keyfile": folder / "server.key",
               "verify": "verify_peer", "fail_if_no_peer_cert": "false"}
    return [f"ssl_options.{key} = {value}" for key, value in options.items()]
