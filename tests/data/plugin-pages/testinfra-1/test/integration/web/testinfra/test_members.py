def test_the_user(host):
    assert host.user("guest").uid == 1000
