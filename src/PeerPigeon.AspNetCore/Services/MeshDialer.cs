using PeerPigeon.Actors;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Opens the connections of an <see cref="HttpClient"/> as byte streams.</summary>
/// <param name="service">The service to open.</param>
/// <param name="to">The members to choose from, or null for the one that each URL names.</param>
internal sealed class MeshDialer(IPeerPigeonMesh mesh, string service, To? to)
{
    public void Configure(SocketsHttpHandler handler)
    {
        handler.UseProxy = false;
        handler.ConnectCallback = ConnectAsync;

        // Otherwise a client that lives long would never use a member that joins later.
        handler.PooledConnectionLifetime = TimeSpan.FromMinutes(2);

        // Further requests queue. It is half the limit, because the factory replaces a handler while that one's pool is still open.
        ServiceSettings limits = (mesh as PeerPigeonMesh)?.View.Endpoints.Context?.Mesh.Settings.Services ?? ServiceSettings.Default;
        if (handler.MaxConnectionsPerServer == int.MaxValue)
            handler.MaxConnectionsPerServer = Math.Max(1, limits.StreamsPerMember / 2);
    }

    private static string? HostAsWritten(Uri url) =>
        url.OriginalString.Split('/', '?', '#') is [_, "", var authority, ..] ? authority[(authority.LastIndexOf('@') + 1)..].Split(':')[0] : null;

    private static PeerId? FindIgnoringCase(IEnumerable<(PeerId Id, string? Name)> members, string name) =>
        members.Where(member => string.Equals(member.Name, name, StringComparison.OrdinalIgnoreCase)).ToArray() is [var only] ? only.Id : null;

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        try
        {
            return await mesh.OpenAsync(to ?? await FindAsync(context.InitialRequestMessage.RequestUri!, cancel), service, cancel);
        }
        catch (MeshException error)
        {
            // Grpc.Net reports the status that callers retry, Unavailable, only if one of the causes is an IOException.
            throw new MeshException(error.Code, new IOException(error.Message, error));
        }
    }

    // A URL has its host in lower case, and a leaf knows only the members that it has asked for. The cheaper searches come first.
    private async Task<PeerId> FindAsync(Uri url, CancellationToken cancel)
    {
        try
        {
            return await mesh.ResolveAsync(To.Parse(url.Host), cancel);
        }
        catch (MeshException error) when (error.Code == MeshErrors.UnknownPeer && !PeerId.TryParse(url.Host, out _))
        {
            PeerId? found = FindIgnoringCase(mesh.FindMembers(To.All).Select(member => (member.PeerId, member.Name)), url.Host)
                ?? (HostAsWritten(url) is { } written && written != url.Host ? await TryResolveAsync(written, cancel) : null)
                ?? (mesh is PeerPigeonMesh peer ? FindIgnoringCase(await peer.FindProvidersAsync(service, cancel), url.Host) : null);
            if (found is null)
                throw;
            return found.Value;
        }
    }

    private async Task<PeerId?> TryResolveAsync(string name, CancellationToken cancel)
    {
        try
        {
            return await mesh.ResolveAsync(To.Name(name), cancel);
        }
        catch (MeshException error) when (error.Code is MeshErrors.UnknownPeer or MeshErrors.BadName)
        {
            return null;
        }
    }
}
