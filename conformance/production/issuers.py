"""Certificates and revocation lists with any names, dates and entries, also those that `openssl ca` cannot write."""

import base64
import itertools
import subprocess
import time

COMPROMISE, HOLD, REMOVE = 1, 6, 8  # The reasons of RFC 5280, section 5.3.1.
NOW = time.time()
SERIALS = itertools.count(1)


def der(tag, *parts):
    body = b"".join(parts)
    digits = len(body).to_bytes(2).lstrip(b"\0")
    return bytes([tag]) + (bytes([len(body)]) if len(body) < 128 else bytes([128 + len(digits)]) + digits) + body


def sequence(*parts):
    return der(0x30, *parts)


def integer(number):
    return der(2, number.to_bytes(number.bit_length() // 8 + 1))


def hours_from_now(hours):
    return der(0x17, time.strftime("%y%m%d%H%M%SZ", time.gmtime(NOW + hours * 3600)).encode())


def extension(number, value, is_critical=True):
    """The extension with the identifier 2.5.29.NUMBER."""
    return sequence(der(6, bytes([0x55, 0x1D, number])), der(1, b"\xff") if is_critical else b"", der(4, value))


def partition(name):
    return extension(28, sequence(der(0xA0, der(0xA0, der(0x86, f"urn:{name}".encode())))))


DELTA, DELTA_OF_LATER_BASE = (extension(27, integer(base)) for base in (1, 3))
ONLY_LEAVES = extension(28, sequence(der(0x81, b"\xff")))
UNKNOWN = extension(127, der(5))
ECDSA_WITH_SHA256 = sequence(der(6, bytes.fromhex("2a8648ce3d040302")))


class Holder:
    """A key and its certificate, which FILE.pem holds together with those of its issuers."""

    def __init__(self, folder, name, issuer=None, extensions=("basicConstraints=CA:TRUE",)):
        self.folder, self.name, self.serial = folder, name, next(SERIALS)
        self.file, self.key_id = f"holder{self.serial}", self.serial.to_bytes(4)
        signed = ["-CA", f"{issuer.file}.pem", "-CAkey", f"{issuer.file}.key"] if issuer else []
        added = [f"-addext={each}" for each in (*extensions, f"subjectKeyIdentifier={self.key_id.hex()}")]
        self.pem = self.openssl("req", "-x509", "-config", "/dev/null", "-newkey", "ec", "-nodes", "-days", "2",
                                "-pkeyopt", "ec_paramgen_curve:P-256", "-keyout", f"{self.file}.key",
                                "-subj", f"/CN={name}", "-set_serial", str(self.serial), *signed, *added)
        self.chain = self.pem + (issuer.chain if issuer else b"")
        (folder / f"{self.file}.pem").write_bytes(self.chain)

    def openssl(self, *words, given=b""):
        return subprocess.run(["openssl", *words], input=given, cwd=self.folder, check=True, capture_output=True).stdout

    def leaf(self, *extensions):
        return Holder(self.folder, "leaf", self, ("basicConstraints=CA:FALSE", *extensions))

    def list(self, number, hours_ago, entries=(), extensions=(), lasts=48):
        """Returns a list in PEM. An entry is a holder and a reason."""
        revoked = [sequence(integer(holder.serial), hours_from_now(-hours_ago),
                            sequence(extension(21, der(10, bytes([reason])), is_critical=False)))
                   for holder, reason in entries]
        body = sequence(
            integer(1), ECDSA_WITH_SHA256,
            sequence(der(0x31, sequence(der(6, b"\x55\x04\x03"), der(12, self.name.encode())))),
            hours_from_now(-hours_ago), hours_from_now(lasts - hours_ago), sequence(*revoked) if revoked else b"",
            der(0xA0, sequence(extension(35, sequence(der(0x80, self.key_id)), is_critical=False),
                               extension(20, integer(number), is_critical=False), *extensions)))
        signature = self.openssl("dgst", "-sha256", "-sign", f"{self.file}.key", given=body)
        text = base64.encodebytes(sequence(body, ECDSA_WITH_SHA256, der(3, b"\0", signature)))
        return b"-----BEGIN X509 CRL-----\n" + text + b"-----END X509 CRL-----\n"
