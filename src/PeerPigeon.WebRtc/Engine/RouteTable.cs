using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.WebRtc;

/// <summary>Maps the source path of a datagram to its connection. The connection that last authenticated on a path owns it.</summary>
internal sealed class RouteTable
{
    /// <summary>
    /// Paths of one connection: as many as ICE has pairs, and some more. A remote that checks from ever new addresses must not fill the table.
    /// </summary>
    private const int MaxPaths = 256;

    private readonly Dictionary<IcePath, ConnectionDriver> _routes = [];
    private IcePath _lastPath;
    private ConnectionDriver? _last;

    /// <summary>Paths known.</summary>
    public int Count => _routes.Count;

    /// <summary>The connection that datagrams from there are for.</summary>
    public bool TryGet(IcePath path, [NotNullWhen(true)] out ConnectionDriver? connection)
    {
        if (_last is not null && path == _lastPath)
        {
            connection = _last;
            return true;
        }

        if (!_routes.TryGetValue(path, out connection))
            return false;
        _lastPath = path;
        _last = connection;
        return true;
    }

    /// <summary>Routes replies from a path that the connection sends to, unless another connection already has that path.</summary>
    public void Expect(IcePath path, ConnectionDriver connection)
    {
        if (connection.Routes.Count < MaxPaths && _routes.TryAdd(path, connection))
            connection.Routes.Add(path);
    }

    /// <summary>Assigns a path to the connection after an authenticated STUN request from it, replacing any other owner.</summary>
    public void Claim(IcePath path, ConnectionDriver connection)
    {
        if (TryGet(path, out ConnectionDriver? owner) && ReferenceEquals(owner, connection))
            return;
        if (connection.Routes.Count >= MaxPaths)
            Drop(connection);
        owner?.Routes.Remove(path);
        _routes[path] = connection;
        connection.Routes.Add(path);
        _last = null;
    }

    /// <summary>Forgets one path that is not in use.</summary>
    private void Drop(ConnectionDriver connection)
    {
        IcePath spare = connection.Routes.First(path => path != connection.Selected);
        connection.Routes.Remove(spare);
        _routes.Remove(spare);
    }

    /// <summary>Removes all routes of a connection.</summary>
    public void Remove(ConnectionDriver connection)
    {
        foreach (IcePath path in connection.Routes)
            _routes.Remove(path);
        connection.Routes.Clear();
        _last = null;
    }
}
