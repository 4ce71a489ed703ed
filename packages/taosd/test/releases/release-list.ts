/** The releases with feature levels, newest first. An upgrade rolls only from the first. */
export const RELEASES = [
  { version: '0.7.0', commit: '77dcb2842', level: 40 },
  { version: '0.6.0', commit: '23370ccc', level: 39 },
  { version: '0.5.0', commit: 'd958229f', level: 38 },
  { version: '0.4.0', commit: '67a186d2', level: 37 },
  { version: '0.3.0', commit: '9f864d55', level: 36 },
  { version: '0.2.0', commit: 'ca3587d0', level: 35 },
];
