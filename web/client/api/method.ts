// Describes how a method is exposed over the port and over HTTP. The method's implementation
// validates the arguments.

/** The name of one of the gateway's schemas, or a JSON Schema. */
export type BodySchema = string | Readonly<Record<string, unknown>>;

export interface HttpBinding {
  /** Default: 'post'. */
  readonly verb?: 'get';
  /** The last segment of the route. Default: the method's name. */
  readonly path?: string;
  readonly summary: string;
  /** The request body, which is the method's one argument. */
  readonly body?: BodySchema;
  readonly bodyIsOptional?: true;
  /** Without it, the response is the status of the job or app after the call. */
  readonly returns?: BodySchema;
}

export interface MethodDescriptor {
  /** How many arguments it takes. Default: none. */
  readonly arity?: number;
  /**
   * The method queries other tabs or stores data, so embedding pages have a lower rate limit for
   * it.
   */
  readonly costly?: true;
  /**
   * The method takes `(from, max)`, and an embedding page may read at most `pageItemsMax` items per
   * call. Its SDK asks for a longer range in pages.
   */
  readonly paged?: true;
  /** Absent if the method has no route, or one that the gateway writes itself. */
  readonly http?: HttpBinding;
}

export const pageItemsMax = 2_000;
