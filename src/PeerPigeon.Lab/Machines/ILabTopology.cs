using System.Net;

namespace PeerPigeon.Lab.Machines;

/// <summary>How the machines of a lab are connected.</summary>
internal interface ILabTopology
{
    /// <summary>Creates the namespaces, cables, addresses and routes.</summary>
    /// <exception cref="LabException">A tool is missing or failed.</exception>
    Task BuildAsync(CancellationToken stop);

    /// <summary>The machine's current address; the IPv4 one if it has two.</summary>
    IPAddress AddressOf(LabMachine machine);

    /// <summary>The address that a hub on this machine listens on.</summary>
    IPAddress ListenAddressOf(LabMachine machine);

    /// <summary>The addresses at which <paramref name="client"/> reaches <paramref name="server"/>, in the order to try them.</summary>
    IEnumerable<IPAddress> AddressesOf(LabMachine server, LabMachine client);

    /// <summary>Sets the cuts of a machine. The caller does the same for the other side of each cut, so a topology may drop at either end.</summary>
    /// <param name="receivers">The machines that its packets must not reach.</param>
    /// <param name="senders">The machines whose packets must not reach it.</param>
    Task IsolateAsync(LabMachine machine, IReadOnlyCollection<LabMachine> receivers, IReadOnlyCollection<LabMachine> senders);
}
