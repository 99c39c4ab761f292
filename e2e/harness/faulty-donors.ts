// Faulty donors. An injected script alters the messages between the page and its sandbox, without
// the product's knowledge.
import type { FrameToHost, HostToFrame } from '../../web/protocol/sandbox/frame-messages.ts';
import type { Cluster, Peer } from './cluster.ts';

/**
 * A tab that returns `rightAnswers` correct results, and then flips the last bit of every result.
 */
export async function joinLiar(cluster: Cluster, rightAnswers: number): Promise<Peer> {
  const profile = await cluster.profile();
  await profile.context.addInitScript((right) => {
    let answers = 0;
    const lie = ({ data }: MessageEvent<FrameToHost | null>) => {
      if (data?.t !== 'event' || data.event.type !== 'results') return;
      const { bytes, ends } = data.event.results;
      for (const end of ends) if (++answers > right) bytes[end - 1]! ^= 1;
    };
    globalThis.MessageChannel = class extends MessageChannel {
      constructor() {
        super();
        this.port1.addEventListener('message', lie);
      }
    };
  }, rightAnswers);
  return { profile, page: await profile.tab(cluster.server.url) };
}

/**
 * A machine with bad memory: twice a second, the lowest bit at `address` flips in every compiled
 * program.
 */
export async function joinWithBadMemory(cluster: Cluster, address: number): Promise<Peer> {
  const profile = await cluster.profile();
  const beforeEngine = `WebAssembly.Instance = new Proxy(WebAssembly.Instance, {
    construct(Instance, given) {
      const instance = new Instance(...given);
      setInterval(() => (new Uint8Array(instance.exports.memory.buffer)[${address}] ^= 1), 500);
      return instance;
    },
  });`;
  await profile.context.addInitScript((fault) => {
    const changed = (message: HostToFrame | null) =>
      message?.t === 'open' && message.engine !== undefined
        ? {
            ...message,
            engine: { ...message.engine, script: new Blob([fault, message.engine.script as Blob]) },
          }
        : message;
    globalThis.MessageChannel = class extends MessageChannel {
      constructor() {
        super();
        const post = this.port1.postMessage.bind(this.port1);
        this.port1.postMessage = (message: HostToFrame | null, transfer) =>
          post(changed(message), transfer as Transferable[]);
      }
    };
  }, beforeEngine);
  return { profile, page: await profile.tab(cluster.server.url) };
}
