// An app, as the registry stores it. Before format 7, a warning was a `problem` with a prefix.
import { parse } from '../../lib/encoding/fast-validate.ts';
import { decodeWire } from '../../lib/encoding/wire-codec.ts';
import { appAnnouncementSchema, type AppAnnouncement } from '../contracts/apps.ts';

const warningPrefix = 'Warning: ';

export function decodeStoredApp(bytes: Uint8Array): AppAnnouncement | undefined {
  const parsed = parse(appAnnouncementSchema, decodeWire(bytes));
  if (!parsed.success) return undefined;
  const app = parsed.output;
  if (app.standing === null) return app;
  const { problem, ...status } = app.standing;
  return problem?.startsWith(warningPrefix)
    ? { ...app, standing: { ...status, warning: problem.slice(warningPrefix.length) } }
    : app;
}
