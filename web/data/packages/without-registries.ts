// Keeps other websites, whose jobs may name packages, from using a visitor's site as their proxy.
import { registryPath, type Refusal } from './registry-protocol.ts';

type Request = (path: string, init?: RequestInit) => Promise<Response>;

const refusal: Refusal = {
  code: 'forbidden',
  problem: 'the site does not pass packages on to other websites',
};

export const withoutRegistries =
  (request: Request): Request =>
  async (path, init) =>
    path.startsWith(registryPath) ? Response.json(refusal, { status: 403 }) : request(path, init);
