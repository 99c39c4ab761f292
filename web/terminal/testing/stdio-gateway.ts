// Lets the tests in web/python call a `TestGateway`: one request and one response per line.
import { createInterface } from 'node:readline';
import { parseTypedJson, toTypedJson } from '../../data/text/json/typed-json.ts';
import { TestGateway } from './test-gateway.ts';

let gateway!: TestGateway;
let count = 0;
for await (const line of createInterface(process.stdin)) {
  const { method, args } = parseTypedJson(line) as { method: keyof TestGateway; args: unknown[] };
  if (method === 'start') gateway = new TestGateway(`gateway ${count++}`);
  const response: unknown = await Reflect.apply(gateway[method], gateway, args);
  console.log(toTypedJson(response ?? null));
}
process.exit();
