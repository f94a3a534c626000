using System.Net;
using System.Net.NetworkInformation;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport;

/// <summary>Reports that this machine gained or lost an IP address.</summary>
internal sealed class NetworkMonitor : IDisposable
{
    // The system reports a change of network in several steps, and sets the routes after the addresses.
    private static readonly TimeSpan SettleTime = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly ITimer _timer;
    private HashSet<IPAddress> _addresses = ListAddresses();

    public NetworkMonitor(TimeProvider time)
    {
        _timer = time.CreateTimer(_ => Compare(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        try
        {
            NetworkChange.NetworkAddressChanged += OnNotified;
            NetworkChange.NetworkAvailabilityChanged += OnNotified;      // a cable, where the address stays
        }
        catch (Exception e) when (LocalNetwork.IsUnavailable(e))
        {
            // Some sandboxes forbid it. Links then notice a change by the silence of their path, a few seconds later.
        }
    }

    /// <summary>Raised on the thread pool.</summary>
    public event Action? Changed;

    /// <summary>Raised on the thread pool for every change that the system reports, including link-local addresses.</summary>
    public event Action? Notified;

    public void Dispose()
    {
        NetworkChange.NetworkAddressChanged -= OnNotified;
        NetworkChange.NetworkAvailabilityChanged -= OnNotified;
        _timer.Dispose();
    }

    // Link-local addresses come and go with every container that starts, and carry no link.
    private static HashSet<IPAddress> ListAddresses() => [.. LocalNetwork.List().Addresses(address => !LocalNetwork.IsLinkLocal(address))];

    private void OnNotified(object? sender, EventArgs args) => _timer.Change(SettleTime, Timeout.InfiniteTimeSpan);

    private void Compare()
    {
        Notified?.Invoke();
        lock (_gate)
        {
            HashSet<IPAddress> before = _addresses;
            _addresses = ListAddresses();
            if (before.SetEquals(_addresses))
                return;
        }

        Changed?.Invoke();
    }
}
