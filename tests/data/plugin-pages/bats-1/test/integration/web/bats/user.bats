@test "the user exists" {
    id kitchen
}
