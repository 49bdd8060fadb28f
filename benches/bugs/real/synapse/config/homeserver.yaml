server_name: example.test
report_stats: false
listeners:
- port: 8008
  type: http
  tls: false
  x_forwarded: true
  bind_addresses: [0.0.0.0]
  resources: [{names: [client], compress: false}]
database:
  name: psycopg2
  args: {host: db, dbname: postgres, user: postgres, password: secret, cp_min: 5, cp_max: 10}
media_store_path: /data/media_store
signing_key_path: /data/signing.key
macaroon_secret_key: test
form_secret: test
enable_registration: true
enable_registration_without_verification: true

# No request leaves the stack.
trusted_key_servers: []
federation_domain_whitelist: []

# `smoke` logs in and sends a message up to ten times a second.
bcrypt_rounds: 4
rc_message: &generous {per_second: 1000, burst_count: 1000}
rc_login: {address: *generous, account: *generous}
