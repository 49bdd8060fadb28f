---
my_id: cache-p-1798304885
address: "127.0.0.1"
instance_session_id: de99c1d1-22c9-4f0b-aabe-bc933c7854b4
last_attempted_action: converge
last_action_id: 583d3262-7ad6-4a56-85a7-dc82cc32ed01
last_kitchen_run_id: 20a534ab-800c-47bd-b77c-c1d88da4c60e
last_action: converge
last_error: null
