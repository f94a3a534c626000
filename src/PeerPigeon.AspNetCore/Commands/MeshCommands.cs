using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.AspNetCore;

/// <summary>The commands on one peer, shared by the console, JSON Lines and the HTTP API so that all three give the same results.</summary>
internal sealed class MeshCommands : IDisposable
{
    private readonly IPeerPigeonMesh _mesh;
    private readonly TimeProvider _time;

    // Commands that change state run one at a time, in order, so `disconnect`, `network` and `connect` can be pipelined. Sends and queries do not
    // wait.
    private readonly SemaphoreSlim _changes = new(1, 1);

    public MeshCommands(IPeerPigeonMesh mesh, TimeProvider time)
    {
        _mesh = mesh;
        _time = time;
        Messaging = new(mesh, time);
        Queue = new(mesh, time);
        Roster = new(mesh);
        Fleet = new(mesh, time);
    }

    /// <summary>Topics and requests.</summary>
    public MessagingCommands Messaging { get; }

    /// <summary>Durable messages.</summary>
    public QueueCommands Queue { get; }

    public RosterCommands Roster { get; }

    /// <summary>The member table, and the diagnosis and repair of other members.</summary>
    public FleetCommands Fleet { get; }

    /// <summary>The documents of the home network.</summary>
    public IMeshStorage Storage => _mesh.Storage;

    public IPeerPigeonMesh Mesh => _mesh;

    public bool IsRoom { get; init; }

    /// <summary>Null unless the process has little memory.</summary>
    public HeapGuard? Heap => (_mesh as PeerPigeonMesh)?.Heap;

    /// <summary>The status with the problems.</summary>
    public StatusBody Status() => StatusBody.Of(_mesh.GetStatus(), _mesh.GetProblems());

    public PeerBody[] Peers(bool includeOnDemand) => [.. ListedLink.Of(_mesh, includeOnDemand).Select(row => PeerBody.Of(row.Peer, row.Member))];

    public MembersBody Members(string? search)
    {
        MeshMembers members = _mesh.GetMembers();
        IEnumerable<MemberBody> found = ListedMember.Search(_mesh, search).Select(row => MemberBody.Of(row.Member, row.Path));
        return new(members.NetworkName.Value, members.Estimate, [.. found], Managed: _mesh.FindRoster() is not null && !_mesh.IsUsingGlobalFallback);
    }

    /// <inheritdoc cref="CommandFields.WithNamesOf" />
    public CommandFields WithNames(CommandFields fields) => fields.WithNamesOf(_mesh);

    public Task<SentMessage> SendAsync(string content, bool requireEncryption, CancellationToken stop, string? group = null) =>
        _mesh.SendMessageAsync(content, new() { RequireEncryption = requireEncryption, Group = group }, stop);

    /// <summary>Broadcasts <c>content</c>, to all members or to <c>group</c>.</summary>
    public Task<SentMessage> SendAsync(CommandFields fields, CancellationToken stop) => SendAsync(
        fields.Text("content"), fields.OptionalFlag("requireEncryption"), stop, fields.OptionalText("group"));

    /// <summary>Joins a group of PeerPigeon 1.1.3.</summary>
    public JObject AddGroupKey(JToken key)
    {
        try
        {
            GroupKey read = GroupKey.Parse(key.ToString());
            _mesh.AddGroupKey(read);
            return new() { ["group"] = read.GroupId };
        }
        catch (FormatException refused)
        {
            throw new MeshException(MeshErrors.BadKey, refused.Message);
        }
    }

    public Task<SentDirectMessage> SendDirectAsync(
        PeerId to, JToken content, bool requireEncryption, CancellationToken stop, bool allowLegacyEncryption = false) =>
        _mesh.SendDirectMessageAsync(
            to, content, new() { RequireEncryption = requireEncryption, AllowLegacyEncryption = allowLegacyEncryption }, stop);

    public async Task<JObject> SendBinaryAsync(PeerId to, byte[] bytes, CancellationToken stop)
    {
        await _mesh.SendBinaryAsync(to, bytes, stop);
        return new() { ["size"] = bytes.Length };
    }

    /// <summary>Opens a file to be sent. On the thread pool, because a named pipe blocks until it has a writer.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadCommand"/>: it cannot be read.</exception>
    public static async Task<FileStream> OpenFileAsync(string path, CancellationToken stop)
    {
        if (Directory.Exists(path))
            throw new MeshException(MeshErrors.BadCommand, $"'{path}' is a directory; pack it into one file first");
        try
        {
            return await Task.Run(() => File.OpenRead(path), stop).WaitAsync(stop);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            throw new MeshException(MeshErrors.BadCommand, $"the file cannot be read: {error.Message}");
        }
    }

    /// <summary>Sends a file of this machine to a member.</summary>
    public async Task<JObject> SendFileAsync(PeerId to, string path, bool confirm, CancellationToken stop)
    {
        await using FileStream file = await OpenFileAsync(path, stop);
        SentStream sent = await _mesh.SendStreamAsync(to, file, new() { FileName = Path.GetFileName(path), Confirm = confirm }, progress: null, stop);
        return new() { ["streamId"] = sent.StreamId, ["size"] = sent.Bytes, ["confirmed"] = sent.IsConfirmed, ["sha256"] = sent.Sha256 };
    }

    /// <summary>Writes a record.</summary>
    public async Task<RecordKeptBody> DhtPutAsync(string key, JToken value, DhtPutOptions options, CancellationToken stop) =>
        RecordKeptBody.Of(await _mesh.Dht.PutAsync(Named(key), value, options, stop));

    /// <summary>Reads a value from the DHT; null if there is none.</summary>
    public async Task<RecordBody?> DhtGetAsync(string key, DhtGetOptions options, CancellationToken stop) =>
        await _mesh.Dht.GetAsync(Named(key), options, stop) is { } found ? RecordBody.Of(found) : null;

    /// <summary>Deletes a value from the DHT.</summary>
    public async Task<RecordKeptBody> DhtDeleteAsync(string key, CommandFields fields, CancellationToken stop) =>
        RecordKeptBody.Of(await _mesh.Dht.DeleteAsync(Named(key), DhtFields.DeleteOptions(fields, key, _mesh.PeerId), stop));

    /// <summary>Passes every change of a key to <paramref name="changed"/>, until the peer ends.</summary>
    public async Task<JObject> DhtSubscribeAsync(string key, DhtGetOptions options, Action<DhtChange> changed, CancellationToken stop)
    {
        await _mesh.Dht.SubscribeAsync(Named(key), changed, options, stop);
        return new() { ["networkName"] = _mesh.NetworkName.Value };
    }

    /// <summary>The networks that the mesh's hub lists.</summary>
    public async Task<NetworkBody[]> NetworksAsync(CancellationToken stop) => [.. (await _mesh.ListNetworksAsync(stop)).Select(NetworkBody.Of)];

    public Task<StatusBody> ConnectAsync(Uri? hub, CancellationToken stop) => hub is not null && IsRoom
        ? throw new MeshException(MeshErrors.Forbidden, "the application chooses the hub of a room; omit the field 'url'")
        : ChangeAsync(() => _mesh.ConnectAsync(hub, stop), stop);

    public Task<StatusBody> DisconnectAsync(CancellationToken stop) => ChangeAsync(() => _mesh.DisconnectAsync(stop), stop);

    public Task<StatusBody> SetNetworkAsync(string name, CancellationToken stop)
    {
        if (name.Length == 0)
            throw new MeshException(MeshErrors.BadNetworkName, "the network name is empty; the shared network is called global");
        return ChangeAsync(
            () => _mesh.SettleAsync(() => _mesh.SetNetworkName(name), status => status.OriginalNetworkName.Value == name, _time, stop), stop);
    }

    public Task<StatusBody> SetFallbackAsync(bool allow, CancellationToken stop) =>
        ChangeAsync(() => _mesh.ChooseFallbackAsync(allow, _time, stop), stop);

    public void Dispose() => _changes.Dispose();

    private static string Named(string key) =>
        key.Length > 0 ? key : throw new MeshException(MeshErrors.BadKey, "the key is empty; specify one, for example scores/today");

    private async Task<StatusBody> ChangeAsync(Func<Task> change, CancellationToken stop)
    {
        await _changes.WaitAsync(stop);
        try
        {
            await change();
            return Status();
        }
        finally
        {
            _changes.Release();
        }
    }
}
