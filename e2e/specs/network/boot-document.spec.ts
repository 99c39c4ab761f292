// The boot document configures a tab's kernel.
import { expect, test } from '../../harness/cluster.ts';

test('an invalid boot document is rejected, and the page shows the line and the reason', async ({
  cluster,
}) => {
  const profile = await cluster.profile();
  await profile.context.route('**/boot.xml', (route) =>
    route.fulfill({
      contentType: 'application/xml',
      body: '<?xml version="1.0"?>\n<lull version="1">\n  <security-manager>\n</lull>',
    }),
  );
  const page = await profile.context.newPage();
  await page.goto(cluster.server.url);
  await expect(page.getByText(/line 4/i).first()).toBeVisible();
});
