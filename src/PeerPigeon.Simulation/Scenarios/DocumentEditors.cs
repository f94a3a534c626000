using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Simulates applications that randomly write, update, delete and read documents with the same names, in every document space.</summary>
internal sealed class DocumentEditors
{
    // Large enough to be transferred in parts.
    private const int LargeEvery = 40, LargeLength = 100_000;

    private static readonly string[] Labels = ["list/milk", "list/bread", "list/tea", "notes", "plan", "scores"];
    private static readonly DocumentSpace[] Spaces = [DocumentSpace.Private, DocumentSpace.Public, DocumentSpace.Shared, DocumentSpace.Frozen];

    // Expected errors: a concurrent change, an unknown reader, a full disk, missing parts, or an injected actor fault.
    private static readonly string[] Refusals =
    [
        MeshErrors.Conflict, MeshErrors.Frozen, MeshErrors.NotReadable, MeshErrors.NotFound, MeshErrors.NotEncrypted, MeshErrors.StoreFull,
        MeshErrors.Internal, MeshErrors.NotConnected, MeshErrors.Busy,
    ];

    private readonly ScenarioContext _scenario;
    private readonly DocumentChecks _checks;
    private readonly DateTimeOffset _end;
    private int _edits;

    /// <param name="checks">The checkers to notify of every operation.</param>
    /// <param name="end">The time after which no operation starts.</param>
    public DocumentEditors(ScenarioContext scenario, DocumentChecks checks, DateTimeOffset end)
    {
        _scenario = scenario;
        _checks = checks;
        _end = end;
    }

    /// <summary>Documents that were read.</summary>
    public int Reads { get; private set; }

    /// <summary>The number of times that an owner granted access to a private document.</summary>
    public int Grants { get; private set; }

    /// <summary>Calls that were refused.</summary>
    public int Refused { get; private set; }

    private SimulatedWorld World => _scenario.World;

    /// <summary>Starts a random operation at a peer. The peer may be disconnected, or away in the global network.</summary>
    public void Act(SimulatedPeer peer)
    {
        if (!peer.IsRunning)
            return;
        string label = _scenario.Pick(Labels);
        DocumentSpace space = _scenario.Pick(Spaces);
        string edit = string.Create(CultureInfo.InvariantCulture, $"edit {++_edits}");
        if (_edits % LargeEvery == 0)
            edit += new string('.', LargeLength);
        string name = _scenario.Pick([.. _checks.Ledger.NamesIn(peer.Home).DefaultIfEmpty(label)]);
        PeerId other = _scenario.Pick([.. World.MembersOf(peer.Home)]).Id;
        switch (_scenario.Random.Next(13))
        {
            case < 4: Begin(peer, () => StoreAsync(peer, label, ValueFor(peer, space, edit), new() { Space = space })); break;
            case < 6: Begin(peer, () => UpdateAsync(peer, label, edit)); break;
            case < 8: Begin(peer, () => DeleteAsync(peer, label)); break;
            case 8: Begin(peer, () => GrantAsync(peer, label, edit, other)); break;
            case 9 or 10: Begin(peer, () => CountAsync(peer, _scenario.Random.Next(1, 10))); break;
            default: Begin(peer, () => ReadAsync(peer, name)); break;
        }
    }

    private static string ValueFor(SimulatedPeer writer, DocumentSpace space, string edit) =>
        space == DocumentSpace.Private ? $"{OnlyReadersRead.Private}, {writer.Id}: {edit}" : edit;

    private async Task StoreAsync(SimulatedPeer peer, string name, string value, StoreOptions options) =>
        Acknowledge(peer, name, await peer.Mesh.Storage.StoreAsync(name, new JValue(value), options));

    private async Task UpdateAsync(SimulatedPeer peer, string name, string edit)
    {
        DocumentUpdate update = await peer.Mesh.Storage.UpdateAsync(
            name, before => new JValue(ValueFor(peer, IsPrivate(before) ? DocumentSpace.Private : DocumentSpace.Shared, edit)));
        Acknowledge(peer, name, update.Document);
    }

    private async Task DeleteAsync(SimulatedPeer peer, string name)
    {
        if (await peer.Mesh.Storage.GetAsync(name) is not { } document)
            return;
        _checks.Ledger.BeginDeletion(KeyOf(peer, document.Name));
        // Meanwhile the peer may have created its own document with that name.
        if (await peer.Mesh.Storage.DeleteAsync(document.Name, new() { Space = document.Space }))
            _checks.Writes.AcknowledgeDeletion(peer, KeyOf(peer, document.Name), document.Version);
    }

    private async Task CountAsync(SimulatedPeer peer, int amount)
    {
        _checks.Counts.Begin(peer.Home, amount);
        try
        {
            await peer.Mesh.Storage.Counter(CountsAddUp.Counter).AddAsync(amount);
        }
        catch (MeshException refusal) when (refusal.Code == MeshErrors.StoreFull)
        {
            _checks.Counts.End(peer.Home, amount, isAdded: false);
            throw;
        }

        _checks.Counts.End(peer.Home, amount, isAdded: true);
    }

    // Grants another peer access to a private document, and revokes it later.
    private async Task GrantAsync(SimulatedPeer peer, string label, string edit, PeerId reader)
    {
        await StoreAsync(peer, label, ValueFor(peer, DocumentSpace.Private, edit), new() { Space = DocumentSpace.Private });
        string name = DhtKey.Owned(peer.Home, peer.Id, label).Name;
        _checks.Readers.Grant(name, reader);
        Document granted = await peer.Mesh.Storage.GrantAsync(name, reader);
        _checks.Readers.Grant(name, reader);
        Acknowledge(peer, name, granted);
        Grants++;
        World.Later(_scenario.RandomSeconds(30, 60), () => Begin(peer, () => RevokeAsync(peer, name, reader)));
        foreach (SimulatedPeer other in World.Peers.Where(other => other.Id == reader))
        {
            World.Later(_scenario.RandomSeconds(1, 30), () => Begin(other, () => ReadAsync(other, name)));
            World.Later(_scenario.RandomSeconds(60, 90), () => Begin(other, () => ReadAsync(other, name)));
        }
    }

    private async Task RevokeAsync(SimulatedPeer peer, string name, PeerId reader)
    {
        Document revoked = await peer.Mesh.Storage.RevokeAsync(name, reader);
        _checks.Readers.Revoke(name, reader);
        Acknowledge(peer, name, revoked);
    }

    private void Acknowledge(SimulatedPeer peer, string name, Document? document)
    {
        _scenario.Expect(nameof(WritesSurvive), document is not null, $"{peer.Id} wrote '{name}' but the call returned no document");
        if (document is null)
            return;
        _checks.Readers.Written(document);
        _checks.Writes.Acknowledge(peer, KeyOf(peer, document.Name), document.Version);
    }

    private async Task ReadAsync(SimulatedPeer peer, string name)
    {
        if (await peer.Mesh.Storage.GetAsync(name) is not { } document)
            return;
        Reads++;
        _checks.Owners.Read(peer, document);
        _checks.Readers.Read(peer, document);
    }

    // A document that is not there yet is written as a private one.
    private static bool IsPrivate(JToken? before) =>
        before is null || before.ToString().StartsWith(OnlyReadersRead.Private, StringComparison.Ordinal);

    private static DhtKey KeyOf(SimulatedPeer peer, string name) =>
        DhtKey.TryName(peer.Home, name, out DhtKey? key, out string? error) ? key : throw new InvalidOperationException(error);

    private void Begin(SimulatedPeer peer, Func<Task> action) => peer.Host.Begin(async () =>
    {
        if (!peer.IsRunning || World.Now >= _end)
            return;
        try
        {
            await await Task.WhenAny(action(), peer.Crashed);
        }
        catch (MeshException refusal)
        {
            Refused++;
            _scenario.Expect(
                nameof(WritesSurvive), Refusals.Contains(refusal.Code), $"a call of {peer.Id} is refused with {refusal.Code}: {refusal.Message}");
        }
    });
}
