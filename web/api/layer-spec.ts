// Layers as a submitter writes them. Sets and inline modules are resolved before the job is signed (sdk/layers.ts).
import * as v from 'valibot';
import type { Layer, LayerOptions } from '../kernel/lib/layer.ts';
import { layerSchema, layersMax, moduleLayerSchema } from '../kernel/protocol/layers.ts';

export type LayerSpec =
  | Layer
  /** A module with its source, which becomes the shared file `path`. */
  | { readonly kind: 'module'; readonly path: string; readonly code: string; readonly options?: LayerOptions | undefined }
  /** The layers called `name` in the shared file `from`, a JSON object of such lists. Inside that file, `from` may be left out. */
  | { readonly kind: 'set'; readonly name: string; readonly from?: string | undefined };

export const layerSpecsSchema = v.pipe(
  v.array(
    v.union([
      layerSchema,
      v.strictObject({ ...moduleLayerSchema.entries, code: v.string() }),
      v.strictObject({ kind: v.literal('set'), name: v.string(), from: v.optional(v.string()) }),
    ]),
  ),
  v.maxLength(layersMax),
) satisfies v.GenericSchema<unknown, LayerSpec[]>;
