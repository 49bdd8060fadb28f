---
my_id: solo-p-1798304885
address: "127.0.0.1"
instance_session_id: faec5646-3467-4123-b7d8-a9c71556a4d8
last_attempted_action: verify
last_action_id: 66dab8d6-95d5-4cc8-ac65-2bd5b31be21d
last_kitchen_run_id: da37c0e9-cb69-428c-a1ea-ff5d7a58b021
last_action: setup
last_error: "1 of 1 tests failed: is broken: it answers 500"
