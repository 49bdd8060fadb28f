lifecycle:
  post_create: [{remote: uptime}]
platforms: [{name: linux}]
suites: [{name: web}]
