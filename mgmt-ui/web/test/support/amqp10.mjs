// Just enough of AMQP 1.0 for the pages to have a session and links to show.
import { once } from 'node:events';
import { connect } from 'node:net';

const bytes = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));
const four = (number) => [number >>> 24, (number >>> 16) & 255, (number >>> 8) & 255, number & 255];
const sized = (code, content) => bytes([code], four(Buffer.byteLength(content)), content);
const compound = (code, items) => sized(code, bytes(four(items.length), ...items));
const described = (descriptor, value) => bytes([0, 0x53, descriptor], value);
const composite = (descriptor, ...fields) => described(descriptor, compound(0xd0, fields));
const uint = (number) => bytes([0x70], four(number));
const string = (text) => sized(0xb1, text);
const symbol = (text) => sized(0xb3, text);
const [kNull, kTrue, kFalse] = [[0x40], [0x41], [0x42]];
const frame = (type, body) => bytes(four(8 + body.length), [2, type, 0, 0], body);

// The client has one session, and reads nothing. The test waits for the effects of its calls.
export async function amqp10Client(port, container, { window = 100 } = {}) {
  const socket = connect(port, '127.0.0.1').on('error', () => undefined);
  const send = (...performative) => socket.write(frame(0, composite(...performative)));
  socket.write(bytes('AMQP', [3, 1, 0, 0], frame(1, composite(0x41, symbol('PLAIN'), sized(0xb0, '\0guest\0guest')))));
  for (let heard = bytes(); !heard.includes(bytes([0, 0x53, 0x44])); ) heard = bytes(heard, ...(await once(socket, 'data')));
  socket.resume().write(bytes('AMQP', [0, 1, 0, 0]));
  send(0x10, string(container));
  send(0x11, kNull, uint(0), uint(window), uint(100));
  let links = 0;
  return {
    sender: (name, address) => send(0x12, string(name), uint(links++), kFalse, kNull, kNull, composite(0x28), composite(0x29, string(address)), kNull, kNull, uint(0)),
    // Returns a function that grants the link its first credit.
    receiver(name, address, sql) {
      const handle = uint(links++);
      const filters = sql ? compound(0xd1, [symbol('sql-filter'), bytes([0], symbol('amqp:sql-filter'), string(sql))]) : kNull;
      send(0x12, string(name), handle, kTrue, kNull, kNull, composite(0x28, string(address), ...Array(6).fill(kNull), filters), composite(0x29));
      return (credit) => send(0x13, kNull, uint(window), uint(0), uint(100), handle, kNull, uint(credit));
    },
    end: () => socket.destroy(),
  };
}
