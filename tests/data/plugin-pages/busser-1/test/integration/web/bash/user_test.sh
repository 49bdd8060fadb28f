echo "tested as $(id -un)"
