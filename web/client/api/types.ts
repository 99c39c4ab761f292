// The index of the types of the public API, `globalThis.lull`.
export type { Inputs, ObjectRef, ResultsInput, SharedData } from './data.ts';
export type { JobActivity } from '../../protocol/jobs/activity.ts';
export type { JobSpec } from './job-spec.ts';
export type { JobTiming } from '../../data/timing/time-uses.ts';
export type { Limits } from '../../protocol/contracts/resources.ts';
export type { Contributor, Overview, Span } from './overview-types.ts';
export type { InputsOf, ItemOf, ItemStream, TableRow } from './input-types.ts';
export type { ItemFailure, Result } from './result-types.ts';
export type * from './status-types.ts';
export type { TableOptions } from '../../data/text/table/options.ts';
export type * from './job-types.ts';
export type * from './lull-types.ts';
export type * from './network-types.ts';
export type { RequestVerb } from '../../protocol/transport/request-verbs.ts';
export type * from './roster-types.ts';
export type * from './service-types.ts';
export type * from './task-types.ts';
