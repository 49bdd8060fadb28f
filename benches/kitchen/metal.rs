//! Two emulated servers that the kitchen boots, beside the same two started by hand.

use banquet_test_kit::measure::{Table, pair, time};
use banquet_test_kit::stand_ins::lab::{self, Lab};
use banquet_test_kit::{Directory, is_available};
use serde_json::json;

use crate::project;

/// Defines `redfish METHOD PATH BODY` and `ipmi WORD…`.
const CONTROLLERS: &str = r#"
set -e
SYSTEM=27946b59-9e44-4fa7-8e91-f3527a1ef094
redfish() {
    curl -fsk --noproxy '*' -u "lab:$PASSWORD" -H Content-Type:application/json -X "$1" -d "$3" \
        "https://127.0.0.1:8001/redfish/v1/Systems/$SYSTEM$2"
}
ipmi() { ipmitool -I lanplus -C 3 -H 127.0.0.1 -p 8002 -U lab -P "$PASSWORD" chassis "$@"; }
"#;

/// Ends when both answer on the port of ssh. The guest does not wait for a missing seed.
const BY_HAND: &str = r#"
ln -sf "$IMAGES"/* /usr/lib/ipxe/snponly.efi .
printf '#!ipxe\nkernel vmlinuz initrd=initrd initrd=release1 %s\ninitrd initrd\ninitrd release1\nboot\n' \
    'quiet mitigations=off cryptomgr.notests seed=http://192.0.2.1:8080' > script
python3 -m http.server 8080 & web=$!
/usr/sbin/dnsmasq -d -C /dev/null -p 0 -9 -i lab0 --enable-tftp --tftp-root="$PWD" --dhcp-range=192.0.2.0,proxy \
    --dhcp-userclass=set:ipxe,iPXE --pxe-prompt=boot,0 --pxe-service=tag:!ipxe,7,boot,snponly.efi \
    --pxe-service=tag:ipxe,7,boot,http://192.0.2.1:8080/script \
    --pxe-service=tag:ipxe,x86PC,boot,http://192.0.2.1:8080/script & dhcp=$!
trap 'kill $web $dhcp' EXIT
redfish PATCH '' '{"Boot": {"BootSourceOverrideTarget": "Pxe"}}'
redfish POST /Actions/ComputerSystem.Reset '{"ResetType": "On"}'
ipmi bootdev pxe && ipmi power on
timeout 600 sh -c 'for host in 11 12; do until ssh-keyscan -T 1 -t ed25519 192.0.2.$host | grep -q .; do sleep 0.2; done; done'
"#;

const SWITCH_OFF: &str =
    r#"redfish POST /Actions/ComputerSystem.Reset '{"ResetType": "ForceOff"}'; ipmi power off"#;

pub fn measure(table: &mut Table, runs: usize) {
    if !is_available("metal") {
        return;
    }
    let lab = Lab::start("");
    let hosts = [1, 2].map(|number| lab::host(number, &lab.fingerprint));
    let driver = json!({"name": "metal", "hosts": hosts, "boot": lab::boot()});
    let project = lab.enter(project::cluster(
        &format!("driver: {driver}"),
        2,
        "converge {}",
    ));
    let ours = || {
        let took = time(&mut project.command("create"));
        time(&mut project.command("destroy"));
        took
    };
    let directory = Directory::with_prefix("kitchen-by-hand-");
    let run = |script: &str| {
        let mut command = lab.shell(&format!("{CONTROLLERS}{script}"));
        command
            .env("PASSWORD", lab::PASSWORD)
            .env("IMAGES", lab::fixture().join("images"));
        time(command.current_dir(directory.path()))
    };
    let by_hand = || {
        let took = run(BY_HAND);
        run(SWITCH_OFF);
        took
    };
    let times = pair(runs, ours, by_hand);
    table.ratio(
        "2 emulated servers booted over the network",
        &times,
        "dnsmasq, curl and ipmitool by hand",
        1.2,
    );
}
