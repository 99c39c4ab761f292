import * as v from 'valibot';
import { expect, test, vi } from 'vitest';
import { escapeXml, readEnvelope } from '../../lib/encoding/soap.ts';
import { contract, operation } from '../../protocol/contract.ts';
import type { Frame } from '../../protocol/transport/frame.ts';
import { bufferIndex, natural } from '../../protocol/schemas.ts';
import { WithBuffers, type ServiceFactory } from '../../platform/service.ts';
import { MemoryNetwork } from '../testing/memory-transport.ts';
import { seededRandom } from '../testing/seeded-random.ts';
import { testKernel } from '../testing/test-kernel.ts';
import { VirtualClock } from '../testing/virtual-clock.ts';
import { msgpackBinding } from './binding-msgpack.ts';
import { soapBinding } from './binding-soap.ts';

const body = {
  text: ' a\r\n<b>&amp;"é漢🦦\0\uFFFF ',
  numbers: [0, -0, 1.5e300, -7, Infinity],
  more: [true, false, null, [], {}, new Uint8Array([0, 255])],
  'a key & more': { none: undefined },
};
const request: Frame = {
  t: 'request',
  id: 7,
  to: 'shelf/things',
  from: 'kernel',
  verb: 'insert',
  deadline: 1_000,
  trace: '0123456789abcdef',
  body,
  buffers: [5, 70_000],
  transfer: 3,
};
const frames: readonly Frame[] = [
  request,
  { t: 'answer', re: 7 },
  { t: 'fault', re: 7, code: 'not-found', message: 'There is no "shelf" <here>.' },
  { t: 'bye', code: 'leaving', message: '' } as unknown as Frame,
];

test.each(frames)('a frame round-trips as it does with msgpack: $t', (frame) => {
  const compact = msgpackBinding.decode(msgpackBinding.encode(frame).slice());
  expect(soapBinding.decode(soapBinding.encode(frame))).toEqual(compact);
});

test('a fault stays readable if its message has a character that XML lacks', () => {
  const fault: Frame = { t: 'fault', re: 7, code: 'internal', message: 'a\0b\uD83D' };
  expect(soapBinding.decode(soapBinding.encode(fault))).toEqual({
    ...fault,
    message: 'a\uFFFDb\uFFFD',
  });
});

test('a fault is a SOAP fault, and buffers are named in the header', () => {
  const textOf = (frame: Frame) => Buffer.from(soapBinding.encode(frame)).toString('ascii');
  const fault = readEnvelope(textOf(frames[2]!)).body[0]!;
  expect([fault.name, fault.children.map(({ name }) => name)]).toEqual([
    'Fault',
    ['Code', 'Reason'],
  ]);
  expect(fault.children[0]!.children[0]!.text).toBe('env:Sender');
  const { header } = readEnvelope(textOf(request));
  expect(JSON.stringify(header)).toContain('70000');
});

test('decodes an envelope from another program, in UTF-8 and with other prefixes', () => {
  const text = `<?xml version="1.0" encoding="UTF-8"?>
    <s:Envelope xmlns:s="http://www.w3.org/2003/05/soap-envelope" xmlns:w="urn:lull:wire:1">
      <s:Header><w:answer><w:map><w:entry><w:string>re</w:string><w:number>7</w:number></w:entry></w:map></w:answer></s:Header>
      <s:Body><w:body><w:string><![CDATA[Grüße]]></w:string></w:body></s:Body>
    </s:Envelope>`;
  expect(soapBinding.decode(new TextEncoder().encode(text))).toEqual({
    t: 'answer',
    re: 7,
    body: 'Grüße',
  });
});

test.each([
  '',
  'no XML',
  '<a/>',
  '<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>',
  `${'<a>'.repeat(200)}${'</a>'.repeat(200)}`,
  '<Envelope xmlns="http://www.w3.org/2003/05/soap-envelope"><Body/></Envelope>',
  `<Envelope xmlns="http://schemas.xmlsoap.org/soap/envelope/">${escapeXml('é')}</Envelope>`,
])('rejects input that is not a frame: %j', (text) => {
  expect(soapBinding.decode(new TextEncoder().encode(text))).toBeUndefined();
});

const shelfContract = contract({
  name: 'shelf',
  operations: {
    getThings: operation(
      'things/get',
      'member',
      v.strictObject({ data: bufferIndex }),
      v.strictObject({ data: bufferIndex, length: natural }),
    ),
  },
  publishes: {},
});
const shelf: ServiceFactory<typeof shelfContract> = () => ({
  contract: shelfContract,
  handlers: {
    getThings: (_, { buffers: [given] }) =>
      new WithBuffers({ data: 0, length: given!.length }, [given!.slice().reverse()]),
  },
  start: () => undefined,
});

test('a tab that lists SOAP uses it with one that does not, including buffers', async () => {
  const encode = vi.spyOn(soapBinding, 'encode');
  const compact = vi.spyOn(msgpackBinding, 'encode');
  try {
    const clock = new VirtualClock();
    const net = new MemoryNetwork(clock, seededRandom('soap'));
    const start = (name: string, bindings?: readonly string[]) =>
      clock.finish(
        testKernel({
          name,
          clock,
          transport: net.transport(),
          services: { shelf },
          ...(bindings && { bindings }),
        }),
      );
    const [ada, bob] = [await start('ada', ['soap']), await start('bob')];
    const given = Uint8Array.from({ length: 300_000 }, (_, i) => i % 251);
    const answer = await clock.finish(
      ada.bus.ask(shelfContract.getThings, { data: 0 }, { peer: bob.self.peer, buffers: [given] }),
    );
    expect(answer).toMatchObject({ ok: true, value: { body: { length: 300_000 } } });
    expect(answer.ok && Buffer.compare(answer.value.buffers[0]!, given.slice().reverse())).toBe(0);
    expect(encode).toHaveBeenCalled();
    expect(compact).not.toHaveBeenCalled();
  } finally {
    encode.mockRestore();
    compact.mockRestore();
  }
});
