import * as v from 'valibot';
import { wireVersion } from '../../protocol/limits.ts';
import type { SiteAccess } from './site-access.ts';

/** Only this field is read, because a later release may change the others. */
const configSchema = v.object({ protocol: v.string() });

/** Whether the site's tabs no longer meet those of this version. False if the site does not say. */
export async function hasOtherWireVersion(fetch: SiteAccess['fetch']): Promise<boolean> {
  const config: unknown = await fetch('/config.json')
    .then((response) => response.json())
    .catch(() => undefined);
  return v.is(configSchema, config) && Number.parseInt(config.protocol, 10) !== wireVersion;
}
