// Authenticates the other end of a link. Each side immediately sends a signed hello. The signature
// covers the channel binding (both DTLS fingerprints), the role and both addresses, so it cannot be
// replayed on another link, to another peer, or in the other direction.
//
//     opened --hello sent--> waiting --remote hello--> verifying --> authenticated
//                               \-- bye, invalid data, mismatch, close, timeout --> refused (bye sent, with the reason)
//
// In a private network each hello also carries a MAC over the same data, made with the network key.
// The dialled side reveals nothing about itself until the dialler has proved that it has the key.
import { equalBytes } from '../../lib/bytes/bytes.ts';
import { hmacSha256 } from '../../lib/identity/hmac.ts';
import { peerBelongsTo, type IdentityId, type PeerId, type StoreId } from '../../lib/ids.ts';
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import { parse } from '../../lib/encoding/fast-validate.ts';
import { decodeWire, encodeWire } from '../../lib/encoding/wire-codec.ts';
import {
  byeGraceMs,
  handshakeTimeoutMs,
  preHandshakeBytesMax,
  preHandshakeMessagesMax,
  wireVersion,
} from '../../protocol/limits.ts';
import type { Link, Platform } from '../../platform/ports.ts';
import {
  byeSchema,
  helloSchema,
  helloVersionSchema,
  macBytes,
  proofBytes,
  signedHelloSchema,
  type Bye,
  type ByeCode,
  type Hello,
} from '../../protocol/transport/hello.ts';
import { fragmentLast } from '../../protocol/transport/frame.ts';
import type { Self } from '../../platform/service.ts';
import { chooseBinding } from './binding.ts';

export interface AuthenticatedLink {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  readonly store: StoreId | null;
  /** The name of the negotiated binding. */
  readonly binding: string;
  /** Attaches listeners to both planes. Buffered messages are delivered first. */
  listen(control: (message: Uint8Array) => void, data: (message: Uint8Array) => void): void;
}

export interface HandshakeOptions {
  readonly bindings: readonly string[];
  /** This tab's store; null unless the tab is its leader. */
  readonly store: StoreId | null;
  /** The key of this tab's private network. Peers without it are refused. */
  readonly networkKey?: Uint8Array | undefined;
  /** Returns the reason for refusing the identity, or undefined to admit it. */
  admits(identity: IdentityId): string | undefined;
  /** For tests with different versions. */
  readonly version?: number;
}

type Refusal = {
  readonly code: ByeCode;
  readonly message: string;
  /** The remote peer refused, so no bye is sent. */ readonly theirs?: true;
};

/**
 * Buffers a channel's messages, up to a limit, until a listener is attached. A tab has many links,
 * so this is the only handshake state that lives as long as the link.
 */
class EarlyMessageBuffer {
  #bytes = 0;
  #held: Uint8Array[] | undefined;
  #listener: ((message: Uint8Array) => void) | undefined;

  /** `first`, if given, receives the very first message. */
  constructor(
    private flooded: (() => void) | undefined,
    private first?: (message: Uint8Array) => void,
  ) {}

  receive(message: Uint8Array): void {
    if (this.#listener !== undefined) return this.#listener(message);
    const { first } = this;
    if (first !== undefined) {
      this.first = undefined;
      return first(message);
    }
    this.#bytes += message.length;
    this.#held ??= [];
    if (this.#bytes > preHandshakeBytesMax || this.#held.length >= preHandshakeMessagesMax)
      return this.flooded?.();
    this.#held.push(message);
  }

  listen(listener: (message: Uint8Array) => void): void {
    this.#listener = listener;
    this.flooded = undefined;
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const message of held) listener(message);
  }
}

/**
 * Forwards the link's close event until it is detached, so that the link does not retain the
 * handshake's closures.
 */
class CloseNotifier {
  constructor(private notify: (() => void) | undefined) {}

  onClosed(): void {
    this.notify?.();
  }

  detach(): void {
    this.notify = undefined;
  }
}

function attachListeners(
  link: Link,
  control: EarlyMessageBuffer,
  data: EarlyMessageBuffer,
  ending: CloseNotifier,
): void {
  link.onClose(() => ending.onClosed());
  link.data.onMessage((message) => data.receive(message));
  link.control.onMessage((message) => control.receive(message));
}

/**
 * Never rejects. Faults: 'refused' (wrong version, network or identity; the message says which),
 * 'malformed', 'too-late', 'unreachable' (the link closed). After a fault the link is closed.
 */
export function handshake(
  link: Link,
  platform: Platform,
  self: Self,
  options: HandshakeOptions,
): Promise<Outcome<AuthenticatedLink>> {
  return new Promise((resolve) => {
    let settled = false;
    const settle = (outcome: Outcome<AuthenticatedLink>) => {
      if (settled) return false;
      settled = true;
      cancelTimer();
      ending.detach();
      resolve(outcome);
      return true;
    };
    const refuse = ({ code, message, theirs }: Refusal) => {
      const kind =
        code === 'malformed' || code === 'too-late' || code === 'overloaded' ? code : 'refused';
      if (!settle(failure(kind, message))) return;
      if (theirs) link.close();
      else sendBye(link, platform, code, message);
    };
    const flooded = () =>
      refuse({
        code: 'overloaded',
        message: 'The other tab sent too much data before the handshake completed.',
      });
    const onFirstMessage = (message: Uint8Array) => {
      verifyHello(message, link, platform, self, options).then(
        (verdict) => {
          if (!verdict.ok) return refuse(verdict.refusal);
          admitted();
          const listen = (
            toControl: (message: Uint8Array) => void,
            toData: (message: Uint8Array) => void,
          ) => {
            control.listen(toControl);
            data.listen(toData);
          };
          // The other side must get our hello before any other message.
          void helloSent.then(() => settle(success({ ...verdict.proven, listen })));
        },
        (error: unknown) => {
          platform.report('bug', 'the handshake threw', error);
          refuse({ code: 'refused', message: 'The handshake failed with an internal error.' });
        },
      );
    };
    const control = new EarlyMessageBuffer(flooded, onFirstMessage);
    const data = new EarlyMessageBuffer(flooded);
    let admitted: () => void = () => undefined;
    const waitsForDialler = options.networkKey !== undefined && !link.dialled;
    const diallerVerified = waitsForDialler
      ? new Promise<void>((resolve) => (admitted = resolve))
      : undefined;
    const cancelTimer = platform.clock.after(handshakeTimeoutMs, () =>
      refuse({
        code: 'too-late',
        message: 'The other tab did not complete the handshake in time.',
      }),
    );
    const ending = new CloseNotifier(() =>
      settle(failure('unreachable', 'The link closed during the handshake.')),
    );
    attachListeners(link, control, data, ending);
    const sign = () => signHello(link, platform, self, options);
    const helloSent = (diallerVerified === undefined ? sign() : diallerVerified.then(sign)).then(
      (hello) => {
        if (!settled) link.control.send(hello);
      },
      (error: unknown) => {
        platform.report('bug', 'the hello could not be signed', error);
        refuse({ code: 'refused', message: 'This tab could not sign its handshake.' });
      },
    );
  });
}

async function signHello(
  link: Link,
  platform: Platform,
  self: Self,
  options: HandshakeOptions,
): Promise<Uint8Array> {
  const hello = encodeWire({
    v: options.version ?? wireVersion,
    network: self.network,
    peer: self.peer,
    identity: self.identity,
    store: options.store,
    bindings: [...options.bindings],
  } satisfies Hello);
  const role = link.dialled ? 'dialler' : 'dialled';
  const proof = await platform.signer.sign(
    proofBytes(link.binding, role, self.peer, link.remote, hello),
  );
  if (options.networkKey === undefined)
    return asSingleFragment(encodeWire({ t: 'hello', hello, proof }));
  const mac = hmacSha256(
    options.networkKey,
    macBytes(link.binding, role, self.peer, link.remote, hello),
  );
  return asSingleFragment(encodeWire({ t: 'hello', hello, proof, mac }));
}

type HelloVerdict =
  | { readonly ok: true; readonly proven: Omit<AuthenticatedLink, 'listen'> }
  | { readonly ok: false; readonly refusal: Refusal };
const refused = (code: ByeCode, message: string): HelloVerdict => ({
  ok: false,
  refusal: { code, message },
});
const protocolViolation = (reason: string) =>
  refused('malformed', `The other tab does not speak Lull's protocol: ${reason}.`);

async function verifyHello(
  message: Uint8Array,
  link: Link,
  platform: Platform,
  self: Self,
  options: HandshakeOptions,
): Promise<HelloVerdict> {
  const tree = message[0] === fragmentLast ? decodeWire(message.subarray(1)) : undefined;
  const signed = parse(signedHelloSchema, tree);
  if (!signed.success) {
    const bye = parse(byeSchema, tree);
    if (bye.success)
      return {
        ok: false,
        refusal: { code: bye.output.code, message: formatByeReason(bye.output), theirs: true },
      };
    return protocolViolation('its first message is not a hello');
  }

  const inside = decodeWire(signed.output.hello);
  const parsed = parse(helloSchema, inside);
  // Another version's hello may have a different shape, but it always has its version.
  const theirs = parse(helloVersionSchema, inside);
  if (!theirs.success) return protocolViolation('its hello has no version');
  const { version = wireVersion } = options;
  if (theirs.output.v !== version) {
    const remedy =
      theirs.output.v < version
        ? 'The other tab is older: it should be reloaded.'
        : 'Reload this page to get the newer version.';
    return refused(
      'version',
      `The other tab speaks another protocol version (${theirs.output.v}; this one speaks ${version}). ${remedy}`,
    );
  }
  if (!parsed.success) return protocolViolation(`its hello is invalid (${parsed.message})`);
  const hello = parsed.output;
  if (hello.network !== self.network)
    return refused('network', 'The other tab belongs to another network.');
  if (
    hello.peer === self.peer ||
    hello.peer !== link.remote ||
    !peerBelongsTo(hello.peer, hello.identity)
  ) {
    return refused('identity', 'The other tab has an unexpected peer id.');
  }
  const role = link.dialled ? 'dialled' : 'dialler';
  if (options.networkKey !== undefined) {
    const covered = macBytes(link.binding, role, hello.peer, self.peer, signed.output.hello);
    const expectedMac = hmacSha256(options.networkKey, covered);
    if (signed.output.mac === undefined || !equalBytes(signed.output.mac, expectedMac))
      return refused(
        'network',
        'The other tab could not prove that it has the key of this network.',
      );
  }
  const bytes = proofBytes(link.binding, role, hello.peer, self.peer, signed.output.hello);
  if (!(await platform.signer.verify(hello.identity, bytes, signed.output.proof)))
    return refused('identity', 'The other tab could not prove its identity.');
  const reason = options.admits(hello.identity);
  if (reason !== undefined) return refused('refused', reason);
  const binding = link.dialled
    ? chooseBinding(options.bindings, hello.bindings)
    : chooseBinding(hello.bindings, options.bindings);
  if (binding === undefined)
    return refused('version', 'The other tab and this one have no message encoding in common.');
  return {
    ok: true,
    proven: { peer: hello.peer, identity: hello.identity, store: hello.store, binding },
  };
}

const asSingleFragment = (bytes: Uint8Array) => {
  const fragment = new Uint8Array(1 + bytes.length);
  fragment[0] = fragmentLast;
  fragment.set(bytes, 1);
  return fragment;
};

/**
 * The message for a bye from the remote peer. Its own text is untrusted, so only its code is used.
 */
export function formatByeReason(bye: Bye): string {
  switch (bye.code) {
    case 'version':
      return 'The other tab speaks another protocol version. One of the two should be reloaded.';
    case 'network':
      return 'The other tab belongs to another network.';
    case 'identity':
      return "The other tab did not accept this tab's proof of identity.";
    case 'refused':
      return 'The other tab refused the connection.';
    case 'duplicate':
      return 'The link duplicates another link to the same tab.';
    case 'malformed':
      return 'The other tab could not parse a message from this one.';
    case 'overloaded':
      return 'The other tab is overloaded.';
    case 'too-late':
      return 'The other tab timed out waiting for this one.';
    case 'leaving':
      return 'The other tab is leaving.';
  }
}

/** Sends the reason, and closes the link after a grace period. */
export function sendBye(link: Link, platform: Platform, code: ByeCode, message: string): void {
  link.control.send(
    asSingleFragment(encodeWire({ t: 'bye', code, sentence: message.slice(0, 300) } satisfies Bye)),
  );
  platform.clock.after(byeGraceMs, () => link.close());
}
