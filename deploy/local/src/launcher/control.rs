//! The server side of the supervisor's control port.

use std::{
    io::{BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    sync::Arc,
    thread,
};

use anyhow::ensure;
use deploy_api::{Command, ControlAddress, MAX_LINE_BYTES, Reply, Request};

use crate::{
    config::{secrets::write_private, topology_dir::TopologyDir},
    launcher::{fault_leases::FaultLeases, supervisor::Supervisor},
};

/// Opens the port, and answers requests until the process ends.
pub(crate) fn listen(supervisor: Supervisor, faults: Arc<FaultLeases>) -> anyhow::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let token = supervisor.secrets().control.clone();
    let address = ControlAddress {
        address: listener.local_addr()?.to_string(),
        token,
        ready: false,
    };
    write_private(
        &supervisor.dir().control_file(),
        &serde_json::to_vec(&address)?,
    )?;
    thread::Builder::new()
        .name("control".to_owned())
        .spawn(move || {
            for stream in listener.incoming().flatten() {
                let supervisor = supervisor.clone();
                let faults = faults.clone();
                thread::spawn(move || answer(&supervisor, &faults, stream));
            }
        })?;
    Ok(())
}

/// Marks the topology as ready in the control file.
pub(crate) fn announce(dir: &TopologyDir) -> anyhow::Result<()> {
    let address: ControlAddress = serde_json::from_slice(&std::fs::read(dir.control_file())?)?;
    write_private(
        &dir.control_file(),
        &serde_json::to_vec(&ControlAddress {
            ready: true,
            ..address
        })?,
    )
}

fn answer(supervisor: &Supervisor, faults: &FaultLeases, stream: TcpStream) {
    let mut line = String::new();
    let read = stream
        .try_clone()
        .map(|stream| BufReader::new(stream.take(MAX_LINE_BYTES)).read_line(&mut line));
    let Ok(Ok(_)) = read else { return };
    let Ok(request) = serde_json::from_str::<Request>(&line) else {
        return;
    };
    if request.token != supervisor.secrets().control {
        return;
    }
    let reply = reply(supervisor, faults, request.command)
        .unwrap_or_else(|error| Reply::Failed(format!("{error:#}")));
    let mut stream = stream;
    if let Ok(text) = serde_json::to_string(&reply) {
        let _ = stream
            .write_all(text.as_bytes())
            .and_then(|()| stream.write_all(b"\n"));
    }
}

fn reply(supervisor: &Supervisor, faults: &FaultLeases, command: Command) -> anyhow::Result<Reply> {
    match command {
        Command::Status => return Ok(Reply::Status(Box::new(supervisor.topology()))),
        Command::Start(names) => return Ok(Reply::Started(supervisor.start_all_of(&names)?)),
        Command::ActiveFaults => return Ok(Reply::ActiveFaults(faults.active(supervisor))),
        Command::Unready(names) => {
            return Ok(Reply::Started(faults.unready(supervisor, &names)));
        }
        Command::AddRegion(region, file) => {
            ensure!(
                faults.active(supervisor).is_empty(),
                "faults are active; heal them first"
            );
            return Ok(Reply::Outdated(supervisor.add_region(&region, &file)?));
        }
        Command::Reload(name) => supervisor.reload(&name)?,
        Command::Kill(names) => supervisor.kill_all(&names)?,
        Command::Stop(names) => supervisor.stop_all(&names)?,
        Command::Inject(fault) => faults.inject(supervisor, fault)?,
        Command::Renew(id, lease_ms) => faults.renew(&id, lease_ms)?,
        Command::Heal(id) => faults.heal(supervisor, &id)?,
        Command::HealAll => faults.heal_all(supervisor)?,
        Command::Down => supervisor.ask_to_stop(),
    }
    Ok(Reply::Done)
}
