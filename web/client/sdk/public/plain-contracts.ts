// Replaces the kernel's contracts in the published types, which must not need valibot. The compiler
// writes out the inferred type of a constant, whereas it would copy an alias as it stands.
import type { Brand } from '../../../lib/ids.ts';
import type * as executor from '../../../protocol/contracts/executor.ts';
import type * as groups from '../../../protocol/contracts/groups.ts';
import type * as membership from '../../../protocol/contracts/membership.ts';
import type * as resources from '../../../protocol/contracts/resources.ts';

type Plain<T> =
  T extends Brand<string, string>
    ? string
    : T extends object
      ? { [Key in keyof T]: Plain<T[Key]> }
      : T;
declare function plain<T>(): Plain<T>;

const limits = plain<resources.Limits>();
const resourceState = plain<resources.ResourceState>();
const running = plain<executor.Running>();
const memberState = plain<groups.MemberState>();
const member = plain<membership.Member>();

export type Limits = typeof limits;
export type ResourceState = typeof resourceState;
export type Running = typeof running;
export type MemberState = typeof memberState;
export type Member = typeof member;
