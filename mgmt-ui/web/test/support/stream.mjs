// Just enough of the stream protocol for the pages to have publishers, subscriptions and offsets to show.
import assert from 'node:assert/strict';
import { connect } from 'node:net';

const bytes = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));
const two = (number) => [number >>> 8, number & 255];
const four = (number) => [...two(number >>> 16), ...two(number & 0xffff)];
const eight = (number) => [...four(Math.floor(number / 2 ** 32)), ...four(number % 2 ** 32)];
const sized = (content) => bytes(four(Buffer.byteLength(content)), content);
const text = (content) => bytes(two(Buffer.byteLength(content)), content);
const array = (items) => bytes(four(items.length), ...items);
const pairs = (map) => array(Object.entries(map).map(([key, value]) => bytes(text(key), text(value))));

const kKeys = { declarePublisher: 1, publish: 2, confirm: 3, subscribe: 7, deliver: 8, credit: 9, storeOffset: 10, queryOffset: 11, peerProperties: 17, handshake: 18, authenticate: 19, tune: 20, open: 21, consumerUpdate: 26, createSuperStream: 29 };
const kAnswer = 0x8000;
const kOk = 1;
const kFirst = two(1);

class StreamClient {
  #socket;
  #unread = bytes();
  #awaited = new Map(); // By key, the callbacks in the order of their requests.
  #confirms = new Map(); // By publisher and publishing id.
  #readers = new Set(); // These subscriptions renew their credit.
  #lastId = 0;

  constructor(port) {
    this.#socket = connect(port, '127.0.0.1').setNoDelay().on('error', () => undefined);
    this.#socket.on('data', (data) => {
      this.#unread = bytes(this.#unread, data);
      while (this.#unread.length >= 4 && this.#unread.length >= 4 + this.#unread.readUInt32BE()) {
        const end = 4 + this.#unread.readUInt32BE();
        this.#take(this.#unread.readUInt16BE(4), this.#unread.subarray(8, end));
        this.#unread = this.#unread.subarray(end);
      }
    });
  }

  #take(key, body) {
    if (key === kKeys.deliver && this.#readers.has(body[0])) this.#send(kKeys.credit, [body[0]], two(1));
    if (key === kKeys.consumerUpdate) this.#send(key | kAnswer, body.subarray(0, 4), two(kOk), kFirst);
    if (key === kKeys.confirm) {
      for (let at = 5; at < body.length; at += 8) this.#confirms.get(`${body[0]} ${body.readBigUInt64BE(at)}`)?.();
    }
    this.#awaited.get(key)?.shift()?.(body);
  }

  #send(key, ...parts) {
    this.#socket.write(sized(bytes(two(key), two(1), ...parts)));
  }

  #next(key) {
    return new Promise((take) => this.#awaited.set(key, [...(this.#awaited.get(key) ?? []), take]));
  }

  async #ask(key, ...parts) {
    this.#send(key, four(1), ...parts);
    assert.equal((await this.#next(key | kAnswer)).readUInt16BE(4), kOk, `the code of command ${key}`);
  }

  async open(name) {
    await this.#ask(kKeys.peerProperties, pairs({ connection_name: name, product: 'test client' }));
    await this.#ask(kKeys.handshake);
    const tune = this.#next(kKeys.tune);
    await this.#ask(kKeys.authenticate, text('PLAIN'), sized('\0guest\0guest'));
    this.#send(kKeys.tune, (await tune).subarray(0, 4), four(0));
    await this.#ask(kKeys.open, text('/'));
    return this;
  }

  createSuperStream(name, partitions) {
    return this.#ask(kKeys.createSuperStream, text(name), array(partitions.map(text)), array(partitions.map(text)), pairs({}));
  }

  // Returns a function that publishes messages in one frame, and waits for the last confirm.
  async publisher(stream, name = '') {
    const id = this.#lastId++;
    await this.#ask(kKeys.declarePublisher, [id], text(name), text(stream));
    let last = 0;
    return (amount, size = 10) => {
      const message = sized(bytes([0, 0x53, 0x75, 0xb0], sized('x'.repeat(size))));
      this.#send(kKeys.publish, [id], array(Array.from({ length: amount }, () => bytes(eight(++last), message))));
      return new Promise((confirmed) => this.#confirms.set(`${id} ${last}`, confirmed));
    };
  }

  // It begins with the first message. With `credit`, it gets no more than that.
  subscribe(stream, properties = {}, credit = undefined) {
    const id = this.#lastId++;
    if (credit === undefined) this.#readers.add(id);
    return this.#ask(kKeys.subscribe, [id], text(stream), kFirst, two(credit ?? 10), pairs(properties));
  }

  storeOffset(stream, name, offset) {
    this.#send(kKeys.storeOffset, text(name), text(stream), eight(offset));
    return this.#ask(kKeys.queryOffset, text(name), text(stream));
  }

  end() {
    this.#socket.destroy();
  }
}

export const streamClient = (port, name) => new StreamClient(port).open(name);
