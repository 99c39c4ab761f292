// The gateway for SOAP 1.2 clients: one operation, `map`, as wsdl.ts describes it. Data goes by reference.
import { child, envelope, escaped, readEnvelope, soapFault } from '../../kernel/lib/soap.ts';
import type { Job, JobSpec } from '../../sdk/types.ts';
import { parseTyped } from '../../text/typed-json.ts';
import { lineOf } from '../page-results.ts';
import { serviceNamespace } from './wsdl.ts';

export interface SoapAnswer {
  /** HTTP's. */
  readonly status: number;
  readonly text: string;
  readonly job?: string;
}

/** Faults that are the network's, not the caller's. */
const ours = new Set(['unreachable', 'too-late', 'overloaded', 'storage', 'internal']);

/** Answers an envelope with an envelope. */
export async function answerSoap(text: string, submit: (spec: JobSpec) => Promise<Job>): Promise<SoapAnswer> {
  try {
    const job = await submit(jobOf(text));
    const values = await Promise.all((await job.values()).map((value) => lineOf(value)));
    const elements = values.map((value) => `<value>${escaped(value.trimEnd())}</value>`).join('');
    return { status: 200, job: job.id, text: envelope('', `<mapResponse xmlns="${serviceNamespace}">${elements}</mapResponse>`) };
  } catch (error) {
    const { code = 'bad-input', message, errors: [first] = [] } = error as { code?: string; message: string; errors?: readonly Error[] };
    const isOurs = ours.has(code);
    const fault = soapFault(isOurs, serviceNamespace, first === undefined ? code : 'item-failed', first?.message ?? message);
    return { status: isOurs ? 500 : 400, text: envelope('', fault) };
  }
}

function jobOf(text: string): JobSpec {
  const [call] = readEnvelope(text).body;
  if (call?.name !== 'map' || call.namespace !== serviceNamespace)
    throw new Error(`There is one operation, map in ${serviceNamespace}, not "${call?.name ?? ''}".`);
  const textOf = (name: string) => child(call, name)?.text;
  const runtime = textOf('runtime');
  const seed = textOf('seed');
  const all = (name: string) => call.children.filter((one) => one.name === name);
  return {
    name: textOf('name') ?? 'map',
    code: textOf('code') ?? '',
    ...(runtime !== undefined && { runtime: runtime as 'js' }),
    ...(seed !== undefined && { seed }),
    inputs: { items: all('item').map((item) => parseTyped(item.text)) },
    shared: Object.fromEntries(all('shared').map(({ attributes: { path = '', object } }) => [path, { object } as never])),
  };
}
