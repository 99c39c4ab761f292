// What the two tunnel programs print, after their manuals and public logs.

export const cloudflaredOutput = {
  origin: 'https://some-four-random-words.trycloudflare.com',
  created: [
    '2025-03-01T10:00:00Z INF Thank you for trying Cloudflare Tunnel. These account-less Tunnels are subject to the Cloudflare Online Services Terms of Use (https://www.cloudflare.com/website-terms/)',
    '2025-03-01T10:00:00Z INF Requesting new quick Tunnel on trycloudflare.com...',
    '2025-03-01T10:00:03Z INF |  Your quick Tunnel has been created! Visit it at (it may take some time to be reachable):  |',
    '2025-03-01T10:00:03Z INF |  https://some-four-random-words.trycloudflare.com                                          |',
  ],
  registered:
    '2025-03-01T10:00:04Z INF Registered tunnel connection connIndex=0 event=0 location=ams01 protocol=http2',
  refused:
    'failed to request quick Tunnel: Post "https://api.trycloudflare.com/tunnel": dial tcp: lookup api.trycloudflare.com: no such host',
};

export const tailscaleOutput = {
  origin: 'https://laptop.tail1234.ts.net',
  serving: [
    'Available on the internet:',
    '',
    'https://laptop.tail1234.ts.net/',
    '|-- proxy http://127.0.0.1:18787',
    '',
    'Press Ctrl+C to exit.',
  ],
  notEnabled: [
    'Funnel is not enabled on your tailnet.',
    'To enable, visit:',
    '',
    '         https://login.tailscale.com/f/funnel?node=n1',
  ],
};
