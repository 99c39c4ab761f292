import { Link } from '../shell/router.tsx';

export const AppsBreadcrumb = () => (
  <p className="mute sm">
    <Link to="/apps">Apps</Link> /
  </p>
);
