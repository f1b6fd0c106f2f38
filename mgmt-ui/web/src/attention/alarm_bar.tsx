// The alarms that are on, above every page.

import { useLive } from '../api/live';
import type { Alarm } from '../api/types';
import { link } from '../route/route';

const alarmTitle = (alarm: Alarm): string => `${alarm.name === 'disk' ? 'Disk' : 'Memory'} alarm on ${alarm.node}`;

export function AlarmBar() {
  const alarms = useLive<Alarm[]>('/coney/alarms').data ?? [];
  return (
    <div role="alert">
      {alarms.length > 0 && (
        <p class="alarm-bar">
          <strong>{alarms.map(alarmTitle).join(', ')}:</strong> publishers are blocked. <a href={link(['now'])}>What to do</a>
        </p>
      )}
    </div>
  );
}
