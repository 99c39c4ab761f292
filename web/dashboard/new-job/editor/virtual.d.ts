/** Generated from the declarations in api/task-types.ts by dev/build/sdk-plugin.ts. */
declare module 'virtual:task-members' {
  export interface TaskParameter {
    readonly name: string;
    readonly type: string;
    readonly optional: boolean;
    /** A rest parameter. */
    readonly rest: boolean;
  }

  export interface TaskMember {
    readonly name: string;
    /** In TypeScript syntax: `(fraction: number) => void`. */
    readonly type: string;
    /** One sentence; '' if the declaration has no comment. */
    readonly about: string;
    /** null if the member is not a function. */
    readonly parameters: readonly TaskParameter[] | null;
  }

  export const taskMembers: readonly TaskMember[];
}
