// Runs in the gateway's page, beside /sdk.js: what requests ask for. Their bodies are fetched from the gateway, so they may be of any size.
import { wasStopped } from '../../kernel/lib/job-ends.ts';
import type { connect } from '../../sdk/remote/connect.ts';
import type { Net } from '../../sdk/remote/net.ts';
import type { Job, ObjectRef, Standing } from '../../sdk/types.ts';
import type { Form } from '../arguments.ts';
import { offer, sdkOf, statusOf, type Status } from '../page-calls.ts';
import { inputsMax, lineOf, Reading, type Piece } from '../page-results.ts';
import { typed } from '../../text/typed-json.ts';
import { inputsOf, jobIn, pythonItemsIn, valueIn } from './job-in-body.ts';
import { answerAppRequest, type AppRequest } from './page-app-requests.ts';
import { answerSoap, type SoapAnswer } from './soap.ts';

export interface Network {
  readonly site: string;
  readonly identity: string;
  readonly name: string;
  /** Besides this page. */
  readonly others: number;
  /** Whether the site supports the form 'encoded'. */
  readonly encodedValues: boolean;
}

export interface Read {
  readonly pieces: readonly Piece[];
  readonly over: boolean;
  /** Why there is no more, where that is not because all is there. */
  readonly fault?: { readonly code: string; readonly message: string };
}

class GatewayPage {
  #connect: () => Promise<Net> = () => Promise.reject(new Error('not connected'));
  /** With `job`, a reading ends in an error if that job was stopped. */
  readonly #readings = new Map<number, { readonly job?: Job; readonly reading: Reading }>();
  #lastReading = 0;

  async connect(url: string, identity: string): Promise<void> {
    const sdk: { readonly connect: typeof connect } = await sdkOf(url);
    // The connection that there is, or another one where the site was away.
    this.#connect = () => sdk.connect(url, { identity });
    await this.#connect();
  }

  async network(): Promise<Network> {
    const { site, self, peers, encodedValues = false } = await this.#connect();
    return { site, identity: self.identity, name: self.name, others: peers().filter((peer) => !peer.self).length, encodedValues };
  }

  async submit(body: string): Promise<Status> {
    const net = await this.#connect();
    const spec = await jobIn(await fetch(body), net.encodedValues === true);
    return statusOf(await net.submit(spec), net);
  }

  async soap(body: string): Promise<SoapAnswer> {
    const text = await (await fetch(body)).text();
    return answerSoap(text, async (spec) => (await this.#connect()).submit(spec));
  }

  async jobs(): Promise<Status[]> {
    const net = await this.#connect();
    return net.jobs().map((job) => statusOf(job, net));
  }

  async status(id: string): Promise<Status> {
    return statusOf(await this.#find(id), await this.#connect());
  }

  async standing(id: string): Promise<Standing> {
    return (await this.#find(id)).standing();
  }

  async reduced(id: string): Promise<string> {
    return lineOf(await (await this.#find(id)).reduced());
  }

  /** Answers with the number of the reading. */
  async read(id: string, form: Form | 'typed' | 'encoded', asCompleted: boolean, formulaGuard: boolean): Promise<number> {
    const job = await this.#find(id);
    this.#readings.set(++this.#lastReading, { job, reading: new Reading(job, form, { asCompleted, formulaGuard }) });
    return this.#lastReading;
  }

  /** Starts a reading of the finished items' logs, and returns its number. */
  async readLogs(id: string): Promise<number> {
    const reading = new Reading(await this.#find(id), 'logs', { stopWaiting: AbortSignal.abort() });
    this.#readings.set(++this.#lastReading, { reading });
    return this.#lastReading;
  }

  /** What has come since the last time: waits for something. */
  async next(number: number): Promise<Read> {
    const { job, reading } = this.#readings.get(number)!;
    const { pieces, over } = await reading.take();
    if (!over || job === undefined || !wasStopped(job)) return { pieces, over };
    return { pieces, over, fault: { code: 'job-ended', message: job.reason || `The job is ${job.state}.` } };
  }

  async endReading(number: number): Promise<void> {
    this.#readings.get(number)?.reading.stop();
    this.#readings.delete(number);
  }

  /** Some of the items, from item `from` on. */
  async inputs(id: string, from: number, encoded = false): Promise<Read & { readonly count: number }> {
    const job = await this.#find(id);
    const items = await job[encoded ? 'encodedInputs' : 'inputs'](from, inputsMax);
    const pieces = await Promise.all(items.map((item) => lineOf(item, typed)));
    return { pieces: [pieces.join('')], count: items.length, over: items.length === 0 || from + items.length >= job.progress.items };
  }

  /** Answers with the index of the first that was added. */
  async append(id: string, body: string): Promise<number> {
    const text = await (await fetch(body)).text();
    const inputs = inputsOf(await valueIn(new Response(text), 'More input'));
    const job = await this.#find(id);
    const isPython = (await this.#connect()).encodedValues === true && (await job.source()).runtime === 'python';
    return job.append((isPython ? pythonItemsIn(text) : undefined) ?? inputs);
  }

  async change(id: string, to: 'pause' | 'resume' | 'cancel' | 'close'): Promise<Status> {
    await (await this.#find(id))[to]();
    return this.status(id);
  }

  async retry(id: string, items: readonly number[] | undefined): Promise<Status> {
    await (await this.#find(id)).retry(items);
    return this.status(id);
  }

  async prioritise(id: string, priority: number): Promise<Status> {
    await (await this.#find(id)).setPriority(priority);
    return this.status(id);
  }

  /** Answers with a line of JSON. */
  async app(request: AppRequest, id: string, query: Readonly<Record<string, string>>, body: string | undefined): Promise<string> {
    const sent = body === undefined ? undefined : await valueIn(await fetch(body), 'That');
    const answer = await answerAppRequest(await this.#connect(), request, id, query['credential'], sent);
    return lineOf(answer, query['form'] === 'typed' ? typed : undefined);
  }

  async put(body: string, options: { readonly name?: string; readonly type?: string }): Promise<ObjectRef> {
    const data = await (await fetch(body)).blob();
    return (await this.#connect()).put(data, options);
  }

  /** The data goes to `answer`. */
  async get(object: string, answer: string): Promise<void> {
    const data = await (await this.#connect()).get(object);
    await fetch(answer, { method: 'POST', body: data });
  }

  async #find(id: string): Promise<Job> {
    const net = await this.#connect();
    return net.job(id) ?? net.find(id);
  }
}

export type GatewayCalls = Pick<GatewayPage, keyof GatewayPage>;

offer(new GatewayPage());
