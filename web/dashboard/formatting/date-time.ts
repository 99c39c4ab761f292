// Formats a past time as briefly as is unambiguous.
const timeOf = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit' });
const dayOf = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });
const dateOf = new Intl.DateTimeFormat('en-GB', {
  day: 'numeric',
  month: 'short',
  year: 'numeric',
});

/** 'today 14:05', 'yesterday 09:12', '18 Dec 09:12', '3 Mar 2025'. */
export function formatDateTime(atMs: number, nowMs: number): string {
  const [at, now] = [new Date(atMs), new Date(nowMs)];
  const time = timeOf.format(at);
  if (at.toDateString() === now.toDateString()) return `today ${time}`;
  if (
    at.toDateString() ===
    new Date(now.getFullYear(), now.getMonth(), now.getDate() - 1).toDateString()
  )
    return `yesterday ${time}`;
  return at.getFullYear() === now.getFullYear() ? `${dayOf.format(at)} ${time}` : dateOf.format(at);
}

const longDay = new Intl.DateTimeFormat('en-GB', {
  day: 'numeric',
  month: 'long',
  year: 'numeric',
});

/** Formats a date such as '31 January 2030'. */
export const formatDay = (time: number): string => longDay.format(time);
