/srv/web.conf:
  file.managed:
  - contents: listen {{ pillar['port'] }}
