using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Actors.Members;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Telemetry;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Implements <see cref="IMeshDht"/>: turns each call into a command for the mesh actor, and encrypts and decrypts records.</summary>
/// <param name="view">The state of the mesh.</param>
/// <param name="messaging">Fetches the keys of readers.</param>
internal sealed class RecordCalls(MeshCalls calls, MeshView view, MessagingCalls messaging) : IMeshDht
{
    private long _watches;

    public ImmutableArray<long> GetShards() => view.Shards;

    public async Task<DhtPutResult> PutAsync(string key, JToken value, DhtPutOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(value);
        options ??= DhtPutOptions.Default;
        RawJson json = ApplicationJson.Write(value);
        OmittedMembers? omitted = OmittedMembers.Of(value, json);
        Target target = TargetOf(key, options.HomeOnly, options.InGlobal);
        (string name, HiddenRecords? hidden) = target;
        bool isFrozen = options.Space == RecordSpace.Frozen || name.StartsWith('!');
        if (isFrozen && options.RestrictsReaders)
            throw new MeshException(
                MeshErrors.BadKey, "a frozen record cannot have readers: their keys expire, and it could not be re-encrypted; use an owned key");
        if (hidden is not null || options.RestrictsReaders)
            json = (isFrozen ? await FindSameCiphertextAsync(hidden!, name, json, options, cancellationToken) : null)
                ?? await SealAsync(hidden, name, json, options, cancellationToken);
        DhtProtocol.Put put = new(name, json, options) { Revise = omitted is null ? null : stored => KeepStored(omitted, stored, target, options) };
        return Result(await CallSpans.TraceAsync("peerpigeon.dht.put", view, () => calls.PublishAsync<DhtProtocol.PutDone>(
            target.Use(put), cancellationToken),
            static _ => "written"), hidden, key);
    }

    public async Task<DhtValue?> GetAsync(string key, DhtGetOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        options ??= DhtGetOptions.Default;
        Target target = TargetOf(key, options.HomeOnly, options.InGlobal);
        (string name, HiddenRecords? hidden) = target;
        DhtProtocol.Got got = await CallSpans.TraceAsync("peerpigeon.dht.get", view, () => calls.PublishAsync<DhtProtocol.Got>(
            target.Use(new DhtProtocol.Get(name, options) { IsJoining = IsJoining }), cancellationToken),
            static got => got.Record is null ? "nothing" : "found");
        if (got.Record is null && view.Documents.Find(BucketName.DefaultId) is { } documents)
            CatchUpReads.RequireOwnCopy(view, documents.CatchUp);
        return DhtValue.From(got.Record) is { } found ? Open(found, key, hidden) : null;
    }

    public async Task<DhtPutResult> DeleteAsync(string key, DhtGetOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        options ??= DhtGetOptions.Default;
        Target target = TargetOf(key, options.HomeOnly, options.InGlobal);
        (string name, HiddenRecords? hidden) = target;
        return Result(await CallSpans.TraceAsync("peerpigeon.dht.delete", view, () => calls.PublishAsync<DhtProtocol.PutDone>(
            target.Use(new DhtProtocol.Delete(name, options)), cancellationToken),
            static _ => "deleted"), hidden, key);
    }

    public async Task<IAsyncDisposable> SubscribeAsync(
        string key, Action<DhtChange> changed, DhtGetOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(changed);
        options ??= DhtGetOptions.Default;
        Target target = TargetOf(key, options.HomeOnly, options.InGlobal);
        DhtProtocol.Subscribe subscribe = new(Interlocked.Increment(ref _watches), target.Name, options, OnChanged)
        {
            NameIn = network => HiddenIn(network)?.Hide(key) ?? key,
        };
        var subscription = new Subscription(calls, subscribe.Watch);
        try
        {
            await calls.PublishAsync<MeshProtocol.Done>(new MeshProtocol.UseDht(subscribe, target.Rule), cancellationToken);
        }
        catch
        {
            await subscription.DisposeAsync();      // the mesh may have registered it, and the caller has no handle to end it
            throw;
        }

        return subscription;

        void OnChanged(DhtChange change)
        {
            if (TryOpen(change, key, HiddenIn(change.Value?.NetworkName ?? view.Status.OriginalNetworkName), out DhtChange? read))
                changed(read);
        }
    }

    // The catch-up of documents ends as soon as the peer has met a member or is known to be alone, unless there is much to download.
    private bool IsJoining()
    {
        MeshStatus status = view.Status;
        bool knowsMembers = view.Overlay.MembersOf(status.NetworkName)?.Directory == DirectoryState.Complete;
        bool isCatchingUp = view.Documents.Find(BucketName.DefaultId)?.CatchUp is null or CatchUpState.Pending;
        return isCatchingUp && !knowsMembers && view.IsConnecting && !status.IsInFallbackMode;
    }

    private static DhtPutResult Result(DhtProtocol.PutDone done, HiddenRecords? hidden, string key) =>
        new(hidden?.Reveal(done.Key.Name, key) ?? done.Key.Name, done.Key.Network, done.Owners) { Shortfall = done.Shortfall };

    private async Task<RawJson> SealAsync(HiddenRecords? hidden, string name, RawJson json, DhtPutOptions options, CancellationToken stop)
    {
        if (options.RestrictsReaders)
        {
            await calls.WhenStarted().WaitAsync(stop);
            await Task.WhenAll(options.Readers.Select(reader => messaging.LearnAsync(reader, stop)));
        }

        return Seal(hidden, name, json, options);
    }

    private RawJson Seal(HiddenRecords? hidden, string name, RawJson json, DhtPutOptions options)
    {
        if (options.RestrictsReaders)
            json = view.Runtime.Readers!.Seal(LabelOf(name), json, options.Readers);
        return hidden?.Seal(name, json) ?? json;
    }

    private RawJson? KeepStored(OmittedMembers omitted, ProvenRecord stored, Target target, DhtPutOptions options)
    {
        if (DhtValue.From(stored) is not { } found || !TryOpen(new DhtChange(target.Name, found), target.Name, target.Hidden, out DhtChange? opened))
            return null;
        RawJson before = ApplicationJson.Write(opened.Value!.Json.Raw);
        if (omitted.KeepStored(before) is not { } json)
            return null;
        bool repeatsFrozen = stored.Record.Key.IsFrozen && CanonicalJson.AreEqual(before, json);
        return repeatsFrozen ? stored.Record.Value : Seal(target.Hidden, target.Name, json, options);
    }

    // A frozen record may be rewritten with the same value. Encrypting it again would change the bytes, so the stored ciphertext is reused.
    private async Task<RawJson?> FindSameCiphertextAsync(
        HiddenRecords hidden, string name, RawJson json, DhtPutOptions options, CancellationToken stop)
    {
        DhtGetOptions where = options.Space == RecordSpace.Frozen ? new() { Owner = view.Status.PeerId, Frozen = true } : DhtGetOptions.Default;
        DhtProtocol.Got got = await calls.PublishAsync<DhtProtocol.Got>(
            new MeshProtocol.UseDht(new DhtProtocol.Get(name, where), InFallback.StaysHome), stop);
        return DhtValue.From(got.Record) is { } found && TryOpen(new DhtChange(name, found), name, hidden, out DhtChange? kept)
            && CanonicalJson.AreEqual(ApplicationJson.Write(kept.Value!.Json.Raw), json)
                ? got.Record!.Record.Value
                : null;
    }

    private bool TryOpen(DhtChange change, string key, HiddenRecords? hidden, [NotNullWhen(true)] out DhtChange? read)
    {
        try
        {
            read = new(hidden?.Reveal(change.Key, key) ?? change.Key, change.Value is null ? null : Open(change.Value, key, hidden));
        }
        catch (MeshException)
        {
            read = null;      // it is encrypted for other peers
        }

        return read is not null;
    }

    private DhtValue Open(DhtValue found, string key, HiddenRecords? hidden)
    {
        string name = found.Key;
        if (hidden is not null && !hidden.TryOpen(found, key, out found!))
        {
            throw new MeshException(
                MeshErrors.NotReadable,
                $"record '{key}' was encrypted with a network key that this peer does not have; "
                + "restart the peer with the key file that the other members use, or rewrite the record if they dropped that key");
        }

        found = view.Runtime.Readers?.Open(found, LabelOf(name)) ?? found;
        found.Json.Bind(view.Serializer);
        return found;
    }

    private static string LabelOf(string name) => DhtKey.TryName(NetworkName.Global, name, out DhtKey? key, out _) ? key.Label : name;

    private HiddenRecords? HiddenIn(NetworkName network) => view.Networks?.Find(network) is { } cipher ? new(cipher, network) : null;

    private Target TargetOf(string key, bool homeOnly, bool inGlobal)
    {
        ApplicableOptions.CheckRecord(homeOnly, inGlobal);
        InFallback rule = NetworkRules.ForRecord(homeOnly, inGlobal);
        NetworkName network = NetworkRules.Select(rule, view.Status);
        HiddenRecords? hidden = HiddenIn(network);
        return new(hidden?.Hide(key) ?? key, hidden) { Rule = rule, Network = view.Networks is null ? null : network };
    }

    /// <summary>A key as the network of a call stores it, and the encryption of that network.</summary>
    private readonly record struct Target(string Name, HiddenRecords? Hidden)
    {
        public InFallback Rule { get; init; }

        /// <inheritdoc cref="MeshProtocol.UseDht.Network" />
        public NetworkName? Network { get; init; }

        public MeshProtocol.UseDht Use(DhtProtocol.ICommand command) => new(command, Rule) { Network = Network };
    }

    private sealed class Subscription(MeshCalls calls, long watch) : IAsyncDisposable
    {
        public ValueTask DisposeAsync()
        {
            calls.Tell(new MeshProtocol.UseDht(new DhtProtocol.Unsubscribe(watch), InFallback.StaysHome));
            return ValueTask.CompletedTask;
        }
    }
}
