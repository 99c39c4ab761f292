// Reads and writes an app's code, files and snapshots as objects.
import { concatBytes } from '../../../../lib/bytes/bytes.ts';
import type { ObjectId } from '../../../../lib/ids.ts';
import { FaultError, unwrap } from '../../../../lib/outcome.ts';
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import { parse } from '../../../../lib/encoding/fast-validate.ts';
import { decodeWire, encodeLarge } from '../../../../lib/encoding/wire-codec.ts';
import {
  bufferBytesMax,
  buffersPerMessageMax,
  segmentBytes,
  slowTransferMsMax,
  stateBytesMax,
} from '../../../../protocol/limits.ts';
import {
  appResponseBytesMax,
  callsPerBatchMax,
  revisionSchema,
  type AppExpiry,
  type AppId,
  type AppManifest,
} from '../../../../protocol/app-schemas.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import type { FileRange } from '../../../../protocol/sandbox/sandbox-types.ts';
import {
  bytes,
  hashSchema,
  listOf,
  objectIdSchema,
  peerIdSchema,
  positive,
} from '../../../../protocol/schemas.ts';
import { usageLineSchema, usageLinesMax } from '../../../../protocol/usage-schemas.ts';
import type { Bus } from '../../../../platform/service.ts';
import * as v from 'valibot';
import type { SavedApp } from './saved-app.ts';

/** Includes the app's id, so that one app cannot have another's state dropped. */
const snapshotMediaType = (app: AppId) => `application/x-lull-app-state.${app}`;
const codeBytesMax = 16 * 1024 * 1024;

const referencesMax = 256;

const referenceSchema = v.strictObject({ object: objectIdSchema, hash: hashSchema });
type StateReference = v.InferOutput<typeof referenceSchema>;

const snapshotObjectSchema = v.strictObject({
  /** Replaces `state`: another snapshot object that contains it. */
  reference: v.optional(referenceSchema),
  state: v.nullable(bytes(bufferBytesMax)),
  /** The wire codec limits byte strings to one buffer, so a larger state continues here. */
  rest: v.optional(bytes(bufferBytesMax)),
  answered: listOf(
    v.strictTuple([
      peerIdSchema,
      positive,
      listOf(
        v.strictObject({ ok: v.boolean(), data: bytes(appResponseBytesMax) }),
        callsPerBatchMax,
      ),
    ]),
    10_000,
  ),
  revision: v.optional(revisionSchema),
  usage: v.optional(listOf(usageLineSchema, usageLinesMax)),
});

export class AppObjects {
  /** The state reference of each snapshot that was read or written here. */
  readonly #references = new Map<ObjectId, StateReference | undefined>();

  constructor(private readonly bus: Bus) {}

  /** @throws FaultError */
  async read(id: ObjectId, bytesMax: number): Promise<Uint8Array<ArrayBuffer>> {
    const { manifest } = await this.#manifest(id);
    if (manifest.size > bytesMax)
      throw new FaultError('too-large', 'The object exceeds the size limit for apps.');
    return concatBytes(
      await Promise.all(manifest.segments.map((_, index) => this.#segment(id, index))),
    );
  }

  /** The app's code. @throws FaultError, also if it is not the code that the owner signed */
  async code({ code, codeHash }: AppManifest): Promise<Uint8Array<ArrayBuffer>> {
    const { manifest } = await this.#manifest(code);
    if (manifest.segments[0]?.hash !== codeHash)
      throw new FaultError('refused', 'The code does not match the hash in the app manifest.');
    return this.read(code, codeBytesMax);
  }

  /** @throws FaultError */
  async readSnapshot(id: ObjectId): Promise<SavedApp> {
    const { reference, ...saved } = await this.readEnvelope(id);
    return reference === undefined
      ? saved
      : { ...saved, state: (await this.readEnvelope(reference.object)).state };
  }

  /** @throws FaultError */
  async referenceIn(id: ObjectId | null): Promise<StateReference | undefined> {
    if (id === null) return undefined;
    return this.#references.has(id)
      ? this.#references.get(id)
      : (await this.readEnvelope(id)).reference;
  }

  /** Whether `id` is one of `snapshots` or the state of one. True if that cannot be determined. */
  async isPartOf(id: ObjectId, snapshots: readonly (ObjectId | null)[]): Promise<boolean> {
    const references = await Promise.all(
      snapshots.map((snapshot) => this.referenceIn(snapshot)),
    ).catch(() => undefined);
    return (
      references === undefined ||
      snapshots.includes(id) ||
      references.some((reference) => reference?.object === id)
    );
  }

  /** Stores complete copies locally. @throws FaultError */
  async retain(files: readonly ObjectId[], snapshot: ObjectId | null): Promise<void> {
    const copy = async (id: ObjectId | null | undefined) =>
      id &&
      unwrap(
        await this.bus.ask(
          blocksContract.copyObject,
          { id, retain: true },
          { timeoutMs: slowTransferMsMax },
        ),
      );
    await copy(snapshot);
    await copy((await this.referenceIn(snapshot))?.object);
    for (const file of files) await copy(file);
  }

  /** Reads a snapshot without following its state reference. @throws FaultError */
  async readEnvelope(
    id: ObjectId,
  ): Promise<SavedApp & { readonly reference?: StateReference | undefined }> {
    const parsed = parse(snapshotObjectSchema, decodeWire(await this.read(id, stateBytesMax)));
    if (!parsed.success)
      throw new FaultError('malformed', 'The saved state of the app cannot be read.');
    const { state, rest, ...saved } = parsed.output;
    this.#noteReference(id, saved.reference);
    return { ...saved, state: state && rest ? concatBytes([state, rest]) : state };
  }

  /**
   * @throws FaultError, also if others store fewer than `copiesMin` copies: log compaction relies
   * on them
   */
  async writeSnapshot(
    app: AppId,
    saved: SavedApp & { readonly reference?: StateReference },
    { expires, softExpiry }: AppExpiry,
    copiesMin: number,
  ): Promise<ObjectId> {
    const { state } = saved;
    const isLarge = state !== null && state.length > bufferBytesMax;
    const encoded = encodeLarge(
      isLarge
        ? {
            ...saved,
            state: state.subarray(0, bufferBytesMax),
            rest: state.subarray(bufferBytesMax),
          }
        : saved,
    );
    if (encoded.length > stateBytesMax)
      throw new FaultError(
        'too-large',
        'The state is too large once the last response to each caller is included.',
      );
    const size = Math.max(segmentBytes, Math.ceil(encoded.length / buffersPerMessageMax));
    const buffers = Array.from({ length: Math.ceil(encoded.length / size) }, (_, i) =>
      encoded.slice(i * size, (i + 1) * size),
    );
    const body = {
      name: '',
      type: snapshotMediaType(app),
      expires,
      softExpiry,
      segments: buffers.map((_, i) => i),
    };
    const { id, copies } = unwrap(
      await this.bus.ask(blocksContract.putObject, body, {
        buffers,
        timeoutMs: slowTransferMsMax,
      }),
    ).body;
    if (copies < copiesMin)
      throw new FaultError(
        'storage',
        'No other peer stored the snapshot. They may be out of space, or too slow to respond.',
      );
    this.#noteReference(id, saved.reference);
    return id;
  }

  drop(app: AppId, state: ObjectId): void {
    void this.bus.ask(blocksContract.banObjects, {
      ids: [state],
      type: snapshotMediaType(app),
    });
  }

  /** Also drops the state that the snapshot refers to. */
  async dropWhole(app: AppId, snapshot: ObjectId): Promise<void> {
    const reference = await this.referenceIn(snapshot).catch(() => undefined);
    for (const id of [snapshot, reference?.object]) if (id !== undefined) this.drop(app, id);
  }

  /**
   * Reads a byte range of one of the app's files. Only the segments that it touches are fetched,
   * each verified by its hash.
   * @throws FaultError
   */
  async range({ shared = [] }: AppManifest, { file, from, end }: FileRange): Promise<Uint8Array[]> {
    const { object, path } = shared[file]!;
    try {
      const parts: Uint8Array[] = [];
      let at = 0;
      for (const [index, { size }] of (await this.#manifest(object)).manifest.segments.entries()) {
        if (at < end && at + size > from)
          parts.push(
            (await this.#segment(object, index)).subarray(Math.max(0, from - at), end - at),
          );
        at += size;
      }
      if (at < end)
        throw new FaultError('malformed', 'The file is shorter than the app manifest declares.');
      return parts;
    } catch (error) {
      throw error instanceof FaultError
        ? new FaultError(error.code, `${path} cannot be read. ${error.message}`)
        : error;
    }
  }

  #noteReference(id: ObjectId, reference: StateReference | undefined): void {
    this.#references.set(id, reference);
    evictOldest(this.#references, referencesMax);
  }

  async #manifest(id: ObjectId) {
    return unwrap(
      await this.bus.ask(blocksContract.getManifest, { id }, { timeoutMs: slowTransferMsMax }),
    ).body;
  }

  async #segment(object: ObjectId, segment: number): Promise<Uint8Array> {
    const { body, buffers } = unwrap(
      await this.bus.ask(
        blocksContract.readSegment,
        { object, segment },
        { timeoutMs: slowTransferMsMax },
      ),
    );
    return buffers[body.data]!;
  }
}
