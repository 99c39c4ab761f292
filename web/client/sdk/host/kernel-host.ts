// What the SDK needs from its environment, in a page, an embedded frame or Node.
import type { OutdatedCause } from '../../../protocol/jobs/activity.ts';
import type { IdentityId } from '../../../lib/ids.ts';
import type { Cancel, Clock, Random, Signer } from '../../../platform/ports.ts';
import type { Billing } from '../../../protocol/operator/price-schema.ts';
import type { Bus } from '../../../platform/service.ts';
import type { InputCodec } from '../inputs/upload-inputs.ts';
import type { ProgramRewriter } from '../runtimes/make-programs-stoppable.ts';

/** Gives access to the current kernel, which may be replaced by a restart. */
export interface KernelHost {
  readonly started: Promise<void>;
  /** Resolves if the site's other peers no longer meet this one. */
  readonly outdated?: Promise<OutdatedCause>;
  bus(): Bus;
  /** Calls the listener immediately, and again after each restart. */
  onKernel(listener: (bus: Bus) => void): Cancel;
  readonly clock: Clock;
  readonly random: Random;
  readonly codec: InputCodec;
  /** False if there is no sandbox, as in an embedded page. */
  readonly runsCode?: boolean;
  readonly rewrite?: ProgramRewriter;
  /** Requests a path of the site. Default: the page's `fetch`. */
  readonly fetch?: (path: string, init?: RequestInit) => Promise<Response>;
  /** Derives a key pair from a secret of 32 bytes, for app credentials. */
  readonly signerOf?: (seed: Uint8Array<ArrayBuffer>) => Promise<Signer>;
  /** Tells a page's developer why a job cannot finish. Node has `onWait` for that. */
  readonly warn?: (message: string) => void;
  /** Whether strangers may compute here, known once the kernel has started. Default: false. */
  readonly hasStrangers?: boolean;
  /** The identity of the donor that this program may start on its own machine. */
  readonly localDonor?: IdentityId | undefined;
  /** The site's prices and stores, known once the kernel has started. */
  readonly billing?: () => Promise<Billing>;
}
