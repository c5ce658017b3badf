// The module that the console makes when it starts: client/console/src/assets.rs.
declare const settings: {
  sentences: Record<string, string | undefined>;
  fields: Record<string, string | undefined>;
  language: string | null;
  isWall: boolean;
};
export default settings;
