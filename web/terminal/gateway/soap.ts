// The gateway's SOAP 1.2 endpoint: one operation, `map`, described in wsdl.ts. Files are passed by
// reference.
import { allValues } from '../../client/sdk/results/collect.ts';
import {
  child,
  envelope,
  escapeXml,
  readEnvelope,
  soapFault,
  soapNamespace,
  VersionMismatchError,
  type XmlElement,
} from '../../lib/encoding/soap.ts';
import type { Job, JobSpec } from '../../client/api/types.ts';
import { parseTypedJson } from '../../data/text/json/typed-json.ts';
import { toJsonLine } from '../output/formatted-result-stream.ts';
import { serviceNamespace } from './wsdl.ts';

export interface SoapResponse {
  /** The HTTP status. */
  readonly status: number;
  readonly text: string;
  readonly job?: Job;
  /** The media type, if it is not SOAP 1.2's. */
  readonly type?: string;
}

export const soapType = 'application/soap+xml';
const soap11Namespace = 'http://schemas.xmlsoap.org/soap/envelope/';
/** The roles that the gateway plays. A header block without one is for the ultimate receiver. */
const roles = ['', `${soapNamespace}/role/next`, `${soapNamespace}/role/ultimateReceiver`];

/** Error codes for which the network is at fault, not the caller. */
const receiverFaults = new Set(['unreachable', 'too-late', 'overloaded', 'storage', 'internal']);

/** Handles a request envelope and returns the response envelope. */
export async function handleSoapRequest(
  text: string,
  submit: (spec: JobSpec) => Promise<Job>,
): Promise<SoapResponse> {
  try {
    const { header, body } = readEnvelope(text);
    const mandatory = header.filter(isMandatory);
    if (mandatory.length > 0) return notUnderstood(mandatory);
    const job = await submit(jobOf(body));
    const values = await Promise.all(
      (await allValues(job, job.stream())).map((value) => toJsonLine(value)),
    );
    const elements = values.map((value) => `<value>${escapeXml(value.trimEnd())}</value>`).join('');
    return {
      status: 200,
      job,
      text: envelope('', `<mapResponse xmlns="${serviceNamespace}">${elements}</mapResponse>`),
    };
  } catch (error) {
    if (error instanceof VersionMismatchError) return versionMismatch(error);
    const {
      code = 'bad-input',
      message,
      errors: [first] = [],
    } = error as { code?: string; message: string; errors?: readonly Error[] };
    const isReceiverFault = receiverFaults.has(code);
    const fault = soapFault(
      isReceiverFault,
      serviceNamespace,
      first === undefined ? code : 'item-failed',
      first?.message ?? message,
    );
    return { status: isReceiverFault ? 500 : 400, text: envelope('', fault) };
  }
}

const isMandatory = ({ attributes: { mustUnderstand = '', role = '' } }: XmlElement) =>
  ['true', '1'].includes(mustUnderstand.trim()) && roles.includes(role);

const processingFault = (code: string, message: string) =>
  `<env:Fault><env:Code><env:Value>env:${code}</env:Value></env:Code><env:Reason><env:Text xml:lang="en">${escapeXml(message)}</env:Text></env:Reason></env:Fault>`;

/** The gateway understands no header block (SOAP 1.2 part 1, section 5.4.8). */
function notUnderstood(blocks: readonly XmlElement[]): SoapResponse {
  const header = blocks.map(({ name, namespace }) =>
    namespace === ''
      ? `<env:NotUnderstood qname="${escapeXml(name)}"/>`
      : `<env:NotUnderstood qname="h:${escapeXml(name)}" xmlns:h="${escapeXml(namespace)}"/>`,
  );
  return {
    status: 500,
    text: envelope(
      header.join(''),
      processingFault('MustUnderstand', 'A mandatory header block is not understood.'),
    ),
  };
}

/** A SOAP 1.1 client gets the fault in its own version (appendix A). */
function versionMismatch({ namespace, message }: VersionMismatchError): SoapResponse {
  const upgrade = `<env:Upgrade xmlns:env="${soapNamespace}"><env:SupportedEnvelope qname="env:Envelope"/></env:Upgrade>`;
  if (namespace !== soap11Namespace)
    return { status: 500, text: envelope(upgrade, processingFault('VersionMismatch', message)) };
  const fault = `<s:Fault><faultcode>s:VersionMismatch</faultcode><faultstring>${escapeXml(message)}</faultstring></s:Fault>`;
  const text = `<?xml version="1.0"?><s:Envelope xmlns:s="${soap11Namespace}"><s:Header>${upgrade}</s:Header><s:Body>${fault}</s:Body></s:Envelope>`;
  return { status: 500, type: 'text/xml', text };
}

function jobOf([call]: readonly XmlElement[]): JobSpec {
  if (call?.name !== 'map' || call.namespace !== serviceNamespace)
    throw new Error(
      `Unknown operation "${call?.name ?? ''}": the only operation is map in ${serviceNamespace}.`,
    );
  const textOf = (name: string) => child(call, name)?.text;
  const runtime = textOf('runtime');
  const seed = textOf('seed');
  const all = (name: string) => call.children.filter((one) => one.name === name);
  return {
    name: textOf('name') ?? 'map',
    code: textOf('code') ?? '',
    ...(runtime !== undefined && { runtime: runtime as 'js' }),
    ...(seed !== undefined && { seed }),
    inputs: { items: all('item').map((item) => parseTypedJson(item.text)) },
    shared: Object.fromEntries(
      all('shared').map(({ attributes: { path = '', object } }) => [path, { object } as never]),
    ),
  };
}
