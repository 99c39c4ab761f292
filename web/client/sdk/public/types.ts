// The types that the package and /sdk.d.ts export.
export type { AppMethod, AppMethods } from '../../api/app-methods.ts';
export type { JobMethod, JobMethods, Withdrawal } from '../../api/job-methods.ts';
export type { Runtime } from '../../api/runtimes.ts';
export type { IdentityId, JobId, ObjectId, PeerId } from '../../../kernel/lib/ids.ts';
export type { LayerSpec } from '../../api/layer-spec.ts';
export type { Layer } from '../../../kernel/lib/jobs/syscall-layer-types.ts';
export type { FaultCode } from '../../../kernel/lib/outcome.ts';
export type { TableCell } from '../../../data/values/table-cell.ts';
export type { Running } from '../../../kernel/protocol/contracts/executor.ts';
export type { MemberState } from '../../../kernel/protocol/contracts/groups.ts';
export type { Member } from '../../../kernel/protocol/contracts/membership.ts';
export type { ResourceState } from '../../../kernel/protocol/contracts/resources.ts';
export type { ColumnType } from '../../../data/text/table/options.ts';
export type * from '../../api/app-types.ts';
export type { LullErrorCode } from '../errors.ts';
export type * from '../../api/connection-types.ts';
export type * from '../../api/types.ts';
export type * from '../../api/usage-types.ts';
