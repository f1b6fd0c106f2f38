// Words of a line for coneyctl. Options that have no value are left out; true stands for a flag,
// and null for an empty text.

export type Options = Record<string, string | number | boolean | null | undefined>;

export function coneyctl(command: string, names: (string | number)[], options: Options = {}): string[] {
  const words = Object.entries(options).flatMap(([name, value]) => {
    const option = name.length === 1 ? '-' + name : '--' + name.replaceAll('_', '-');
    if (value === undefined || value === '' || value === false) return [];
    if (value === true) return [option];
    const text = String(value ?? '');
    return text.startsWith('-') ? [`${option}=${text}`] : [option, text];
  });
  const given = names.map(String);
  // Names that look like options stand behind the end of these.
  return [command, ...words, ...(given.some((one) => one.startsWith('-')) ? ['--'] : []), ...given];
}

// Milliseconds since 1970 as the value of --since or --until.
export function timeOption(milliseconds: string | undefined): string | undefined {
  const at = new Date(Number(milliseconds));
  return at.getTime() > 0 ? at.toISOString().replace(/\.\d+/, '') : undefined;
}

// JSON for an option, nothing for an empty object.
export const jsonOption = (value: object): string | undefined => (Object.keys(value).length ? JSON.stringify(value) : undefined);
