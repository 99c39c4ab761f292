// Hides network, team and identity keys, app credentials, gateway tokens and passwords in messages, which end
// up in logs and bug reports. web/python/lull/_base/secrets.py does the same.
const secret =
  /((?:join|team|control)(?:=|%3d)|lullkey_)[0-9a-f]{16,}|(\blull:)[\w-]{32}(?![\w-])|(:\/\/)[^/\s]+(?=@)/gi;

export const redact = (text: string): string => text.replaceAll(secret, '$1$2$3***');
