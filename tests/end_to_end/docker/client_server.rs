//! The fixture with a client and a server on two platforms each.

mod smoke {
    use crate::support::{Project, needs};

    #[needs("docker", "docker-debian")]
    #[test]
    fn each_client_passes_against_each_server() {
        Project::copy_of("fixtures/client-server")
            .kitchen("test --gate --concurrency 4")
            .succeeds()
            .prints_in_order(&[
                r"server \ client  busybox  debian-12",
                "busybox          passed   passed",
                "debian-12        passed   passed",
            ]);
    }
}
