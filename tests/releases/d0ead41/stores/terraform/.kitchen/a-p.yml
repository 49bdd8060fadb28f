---
terraform_workspace: kitchen-terraform-a-p
instance_session_id: 88ebd291-9cfe-4220-9c82-2c8a82f898dd
last_attempted_action: converge
last_action_id: e324c6e1-27ed-4426-81b8-b0538cffe269
last_kitchen_run_id: 33f8d627-27e7-4dca-87bb-30d5ac6d452c
last_action: converge
last_error: null
made_by:
  driver: terraform
  suite: a
  platform: p
kitchen_terraform_outputs:
  file:
    sensitive: false
    type: string
    value: deployed
kitchen_terraform_variables:
  file: deployed
banquet_format: 1
