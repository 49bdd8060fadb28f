//! The helper program. See the library of this crate.

#[cfg(target_os = "linux")]
mod copier;
#[cfg(target_os = "linux")]
mod copy_protocol;
#[cfg(target_os = "linux")]
mod frame;
#[cfg(target_os = "linux")]
mod holder;
#[cfg(target_os = "linux")]
mod netlink;
#[cfg(target_os = "linux")]
mod processes;
#[cfg(target_os = "linux")]
mod program;
#[cfg(target_os = "linux")]
mod response;
#[cfg(target_os = "linux")]
mod system;
#[cfg(target_os = "linux")]
mod tap;
#[cfg(target_os = "linux")]
#[allow(dead_code, reason = "it also has the kitchen's side")]
mod tap_protocol;
#[cfg(target_os = "linux")]
mod tcp_table;
#[cfg(target_os = "linux")]
mod usage;

fn main() -> std::io::Result<()> {
    #[cfg(target_os = "linux")]
    return match &Vec::from_iter(std::env::args())[..] {
        [_, mode, container] if mode == "processes" => processes::serve(container),
        [_, mode, chain] if mode == "hold" => program::hold(chain),
        [_, mode] if mode == "tap" => tap::serve(
            std::io::stdin(),
            std::io::stdout(),
            holder::wait_until_disconnected,
        ),
        [_, mode, transfers @ ..] if mode == "copy" => copier::serve(transfers),
        [_, mode, paths @ ..] if mode == "describe" => copier::describe(paths),
        [_, mode, directory] if mode == "clear" => copier::clear(directory),
        [_, mode, directory, name] if mode == "fill" => copier::fill(directory, name),
        [_, mode, directory, name] if mode == "free" => copier::free(directory, name),
        [_, mode, root, names @ ..] if mode == "digest" => copier::digest(root, names),
        [_, mode, from, to, names @ ..] if mode == "replace" => copier::replace(from, to, names),
        [_, mode, from, to, names @ ..] if mode == "refresh" => copier::refresh(from, to, names),
        [_, mode, root, skipped @ ..] if mode == "list" => copier::list(root, skipped),
        _ => program::serve(),
    };
    #[cfg(not(target_os = "linux"))]
    Err(std::io::Error::other("the helper runs on Linux only"))
}
