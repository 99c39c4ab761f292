// How a method is offered outside the site's own pages. Its implementation validates the arguments.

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

export interface Method {
  /** How many arguments it takes. Default: none. */
  readonly arity?: number;
  /** It asks other tabs or stores something, so an embedding page may call it less often. */
  readonly costly?: true;
  /** It takes `(from, max)`, and an embedding page may read only so many items at once. */
  readonly paged?: true;
  /** Absent if the method has no route, or one that the gateway writes itself. */
  readonly http?: HttpBinding;
}

export const pageItemsMax = 2_000;
