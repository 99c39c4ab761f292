// Makes a service's typed client. The bus has only a few verbs, and `finished delete` does not say
// that it takes a run's results, so each request gets a method named for what it does.
import type { Outcome } from '../lib/outcome.ts';
import type { Contract, ReplyOf, RequestOf } from '../protocol/contract.ts';
import type { Answer, Verb } from '../protocol/transport/message.ts';
import type { AskOptions, Bus } from '../service.ts';

type Route<C extends Contract> = {
  [R in keyof C['resources'] & string]: readonly [R, keyof C['resources'][R] & Verb];
}[keyof C['resources'] & string];

/** Never rejects. A request without required fields may be left out. */
type Method<Request, Reply> = (
  bus: Pick<Bus, 'ask'>,
  ...rest: Record<never, never> extends Request
    ? [request?: Request, options?: AskOptions]
    : [request: Request, options?: AskOptions]
) => Promise<Outcome<Answer<Reply>>>;

type Client<C extends Contract, Routes> = {
  readonly [Name in keyof Routes]: Routes[Name] extends readonly [
    infer R extends keyof C['resources'],
    infer V,
  ]
    ? V extends keyof C['resources'][R]
      ? Method<RequestOf<C, R, V>, ReplyOf<C, R, V>>
      : never
    : never;
};

export function createClient<C extends Contract, const Routes extends Record<string, Route<C>>>(
  contract: C,
  routes: Routes,
): Client<C, Routes> {
  const methods = Object.entries(routes).map(([name, [resource, verb]]) => [
    name,
    (bus: Bus, request = {}, options?: AskOptions) =>
      bus.ask(contract, resource, verb, request as never, options),
  ]);
  return Object.fromEntries(methods) as Client<C, Routes>;
}
