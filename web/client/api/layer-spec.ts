// Layers as a submitter writes them. Sets and inline modules are resolved before the job is signed
// (sdk/spec/resolve-layers.ts).
import * as v from 'valibot';
import type { Layer, LayerOptions } from '../../protocol/jobs/syscall-layer-types.ts';
import { layerSchema, layersMax, moduleLayerSchema } from '../../protocol/jobs/layers.ts';

export type LayerSpec =
  | Layer
  /** A module with its source, which becomes the shared file `path`. */
  | {
      readonly kind: 'module';
      readonly path: string;
      readonly code: string;
      readonly options?: LayerOptions | undefined;
    }
  /**
   * The layers called `name` in the shared file `from`, a JSON object of such lists. Inside that
   * file, `from` may be left out.
   */
  | { readonly kind: 'set'; readonly name: string; readonly from?: string | undefined };

const layerSpecSchema = v.variant('kind', [
  layerSchema,
  v.strictObject({ ...moduleLayerSchema.entries, code: v.string() }),
  v.strictObject({ kind: v.literal('set'), name: v.string(), from: v.optional(v.string()) }),
]);

export const layerSpecsSchema = v.pipe(
  v.array(layerSpecSchema),
  v.maxLength(layersMax),
) satisfies v.GenericSchema<unknown, LayerSpec[]>;

/**
 * Names the first invalid layer of a list and its field. Undefined if the fault is not in one
 * layer.
 */
export function explainLayers(value: unknown): string | undefined {
  const [issue] = v.safeParse(layerSpecsSchema, value).issues ?? [];
  const [index, ...keys] = issue?.path?.map(({ key }) => String(key).slice(0, 40)) ?? [];
  if (issue === undefined || index === undefined) return undefined;
  const [layer, field] = [`Layer ${Number(index) + 1}`, `"${keys.join('.')}"`];
  if (keys.length === 0) return `${layer} is not an object.`;
  if (issue.expected === 'never') return `${layer} has an unknown field ${field}.`;
  return issue.input === undefined
    ? `${layer} needs ${field}.`
    : `${layer} has an invalid ${field}.`;
}
