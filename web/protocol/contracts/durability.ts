// Contract of the durability service, which decides when data is safe and has missing copies made.
import * as v from 'valibot';
import { contract, operation } from '../contract.ts';
import {
  empty,
  groupIdSchema,
  identityIdSchema,
  jobIdSchema,
  natural,
  objectIdSchema,
  peerIdSchema,
} from '../schemas.ts';

/**
 * What the data is known to survive:
 *
 *   local       nothing: it may exist only in this browser
 *   replicated  the loss of this browser
 *   remote      the loss of the group in which it was made
 *   backed-up   the loss of all browsers, because a store node has it
 */
const levelSchema = v.picklist(['local', 'replicated', 'remote', 'backed-up']);
export type DurabilityLevel = v.InferOutput<typeof levelSchema>;

const statusSchema = v.strictObject({
  level: levelSchema,
  /** Waiting may yield a copy that is still missing: there are stores that should take it. */
  isPending: v.optional(v.boolean()),
  /** With 'remote': the group that has the copy. */
  group: v.optional(groupIdSchema),
});
export type DurabilityStatus = v.InferOutput<typeof statusSchema>;

const subjectSchema = v.variant('kind', [
  v.strictObject({ kind: v.literal('file'), id: objectIdSchema, size: natural }),
  /** Its ledger, code, input and shared files. */
  v.strictObject({ kind: v.literal('job'), id: jobIdSchema }),
  v.strictObject({
    kind: v.literal('result'),
    id: objectIdSchema,
    size: natural,
    submitter: identityIdSchema,
    isSharded: v.boolean(),
  }),
  /** `source` made the bundle. `linked`: further groups that this tab can reach cheaply. */
  v.strictObject({
    kind: v.literal('bundle'),
    id: objectIdSchema,
    source: groupIdSchema,
    linked: v.array(v.strictObject({ group: groupIdSchema, peer: peerIdSchema })),
  }),
]);
export type Subject<Kind> = Extract<v.InferOutput<typeof subjectSchema>, { kind: Kind }>;

export const durabilityContract = contract({
  name: 'durability',
  operations: {
    /**
     * Ensures the copies that this kind of data should have, and reports the level reached. It
     * may take as long as a transfer. Faults: 'malformed' or 'not-found' for a damaged bundle.
     */
    ensureCopies: operation('copies/create', 'local', subjectSchema, statusSchema),
    /** A job's status in this group. Copies nothing. */
    getJobStatus: operation(
      'copies/get',
      'local',
      v.strictObject({ job: jobIdSchema }),
      statusSchema,
    ),

    /** Has others store the objects that depend on this tab, and counts those that nobody took. */
    handOverSoleCopies: operation(
      'handover/create',
      'local',
      empty,
      v.strictObject({ soleCopies: natural }),
    ),
  },
  publishes: {
    /** The group to which this one copies its data because few stores are left here, if any. */
    handover: v.strictObject({ to: v.nullable(groupIdSchema) }),
  },
});
