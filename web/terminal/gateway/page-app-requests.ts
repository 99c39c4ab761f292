// Runs in the gateway's page: what the routes for apps ask for. The SDK checks what was sent.
import type { Apps, AppSettings, HostOptions } from '../../sdk/app-types.ts';
import { allApps } from '../page-apps.ts';
import { badInput } from './job-in-body.ts';

export type AppRequest = 'host' | 'list' | 'info' | 'call' | 'upgrade' | 'configure' | 'grant' | 'revoke' | 'restart' | 'end';

export async function answerAppRequest(
  net: Apps,
  request: AppRequest,
  id: string,
  credential: string | undefined,
  sent: unknown,
): Promise<unknown> {
  if (request === 'list') return allApps(net);
  if (request === 'host') return (await net.host(...codeAndOptions(sent))).find();
  const app = net.app(id, { credential });
  const info = () => app.find();
  switch (request) {
    case 'info':
      return info();
    case 'call':
      return app.call(sent);
    case 'upgrade':
      return app.upgrade(...codeAndOptions(sent));
    case 'configure':
      return app.configure(sent as AppSettings).then(info);
    case 'grant':
      return app.grant(sent as string);
    case 'revoke':
      return app.revoke(sent as string).then(info);
    case 'restart':
    case 'end':
      return app[request]().then(info);
  }
}

function codeAndOptions(sent: unknown): [string, HostOptions] {
  const { code, expiresAt, ...options } = (sent ?? {}) as { code?: string; expiresAt?: string | Date };
  if (code === undefined) throw badInput('An app is one object: { "code": "export function onCall(call, state) { ... }" }.');
  return [code, { ...options, ...(expiresAt !== undefined && { expiresAt: new Date(expiresAt) }) }];
}
