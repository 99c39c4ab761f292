// Schemas for a job's system call layers, outermost first. They can be changed while the job runs.
import * as v from 'valibot';
import type { Layer } from './syscall-layer-types.ts';
import { text } from '../schemas.ts';

/** Absolute, or relative to the working folder, which is the root. */
const path = v.pipe(text(1_000), v.minLength(1));

const optionsMax = 32;

export const moduleLayerSchema = v.strictObject({
  kind: v.literal('module'),
  path,
  options: v.optional(
    v.pipe(
      v.record(text(100), v.union([text(1_000), v.pipe(v.number(), v.finite()), v.boolean()])),
      v.maxEntries(optionsMax),
    ),
  ),
});

export const layerSchema = v.variant('kind', [
  v.strictObject({ kind: v.literal('deny'), path, only: v.optional(v.literal('write')) }),
  v.strictObject({ kind: v.literal('map'), path, to: path }),
  v.strictObject({ kind: v.literal('meter') }),
  v.strictObject({ kind: v.literal('record') }),
  v.strictObject({ kind: v.literal('replay'), recording: path }),
  moduleLayerSchema,
]) satisfies v.GenericSchema<unknown, Layer>;
export const layersMax = 32;
/** The page reads a module whole before it opens a sandbox. */
export const moduleBytesMax = 1024 * 1024;
