import { afterEach, expect, test, vi } from 'vitest';
import { localSettings } from './local-settings.ts';

afterEach(() => void vi.restoreAllMocks());

test.each([
  ['Asia/Tokyo', -540, 'Asia/Tokyo'],
  [undefined, 210, '-03:30'],
  ['GMT+03:00', 180, '-03:00'],
  ['Etc/Unknown', 0, 'UTC'],
])('a zone that Intl calls %s, %i minutes behind UTC, is sent as %s', (name, behind, timeZone) => {
  vi.spyOn(Intl.DateTimeFormat.prototype, 'resolvedOptions').mockReturnValue({
    timeZone: name,
    locale: 'de-DE',
  } as never);
  vi.spyOn(Date.prototype, 'getTimezoneOffset').mockReturnValue(behind);
  expect(localSettings()).toEqual({ timeZone, locale: 'de-DE' });
  expect(localSettings({ locale: 'fr' })).toEqual({ timeZone, locale: 'fr' });
});
