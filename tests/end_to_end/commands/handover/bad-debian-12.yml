---
hostname: localhost
instance_session_id: 279be85d-0180-453b-b20c-8d6529727e93
last_attempted_action: verify
last_action_id: 28f38fb8-23ca-438d-8e6b-ca7eb7580224
last_kitchen_run_id: '0658ffd4-b736-48ac-96f5-58f363023f75'
last_action: setup
last_error: Kitchen::ActionFailed
