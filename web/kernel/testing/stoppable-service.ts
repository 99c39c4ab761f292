// Lets a test that runs a service without a kernel stop it as the kernel does.
import type { Contract } from '../../protocol/contract.ts';
import type { Service, ServiceContext, ServiceFactory } from '../../platform/service.ts';

export interface StoppableService<C extends Contract = Contract> extends Service<C> {
  stop(): Promise<void>;
}

export function stoppableService<C extends Contract>(
  factory: ServiceFactory<C>,
  context: ServiceContext<C>,
): StoppableService<C> {
  return Object.assign(factory(context), { stop: () => context.scope.close() });
}
