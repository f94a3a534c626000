using System.Text;

namespace PeerPigeon.WebRtc;

/// <summary>
/// The connections of an endpoint. Demultiplexes datagrams by the username of a STUN request, or else by their source address.
/// </summary>
internal sealed class ConnectionTable
{
    /// <summary>The ICE username fragments kept per connection: the current one, and the one before a restart.</summary>
    private const int MaxUfrags = 2;

    private readonly HashSet<ConnectionDriver> _all = [];
    private readonly Dictionary<string, ConnectionDriver> _byUfrag = new(StringComparer.Ordinal);
    private readonly RouteTable _routes = new();

    public HashSet<ConnectionDriver> All => _all;

    /// <summary>The numbers of routes and username fragments held.</summary>
    public (int Routes, int Ufrags) Held => (_routes.Count, _byUfrag.Count);

    public void Add(ConnectionDriver connection) => _all.Add(connection);

    /// <summary>Registers a local ICE username fragment for the connection.</summary>
    public void Register(ConnectionDriver connection, string ufrag)
    {
        if (connection.Ufrags.Contains(ufrag))
            return;
        // ICE answers only to the current and the previous credentials.
        if (connection.Ufrags.Count == MaxUfrags)
            _byUfrag.Remove(connection.Ufrags.Dequeue());
        connection.Ufrags.Enqueue(ufrag);
        _byUfrag[ufrag] = connection;
    }

    /// <summary>Finds the connection that a datagram is for.</summary>
    /// <param name="datagram">Not empty.</param>
    /// <param name="isNamed">Whether it was found by the STUN username.</param>
    /// <returns>Null if no connection expects anything from there.</returns>
    public ConnectionDriver? Find(IcePath path, ReadOnlySpan<byte> datagram, out bool isNamed)
    {
        ConnectionDriver? connection = null;
        isNamed = datagram[0] < 4 && Stun.TryReadUsername(datagram, out ReadOnlySpan<byte> ufrag)
            && _byUfrag.TryGetValue(Encoding.ASCII.GetString(ufrag), out connection);
        return isNamed || _routes.TryGet(path, out connection) ? connection : null;
    }

    /// <summary>Routes replies from a path that the connection sends to, unless another connection already has that path.</summary>
    public void Expect(IcePath path, ConnectionDriver connection) => _routes.Expect(path, connection);

    /// <summary>Assigns a path to the connection after an authenticated STUN request from it, replacing any other owner.</summary>
    public void Claim(IcePath path, ConnectionDriver connection) => _routes.Claim(path, connection);

    /// <summary>Removes a connection and its routes.</summary>
    /// <returns>Whether it was there.</returns>
    public bool Remove(ConnectionDriver connection)
    {
        if (!_all.Remove(connection))
            return false;
        _routes.Remove(connection);
        foreach (string ufrag in connection.Ufrags)
            _byUfrag.Remove(ufrag);
        return true;
    }
}
