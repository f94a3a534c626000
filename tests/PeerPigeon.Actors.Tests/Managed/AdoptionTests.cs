using Akka.Event;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

public sealed class AdoptionTests : MessagingSpec
{
    private readonly string _key = NetworkKey.Create(new Random(1)).ToText();
    private readonly Dictionary<string, MeshOptions> _options = [];
    private readonly TestPeer _office, _shop;

    public AdoptionTests() : base("akka.loglevel = WARNING") => (_office, _shop) = (AddPrivate("office"), AddPrivate("shop"));

    [Fact]
    public void Adopted_network_keeps_its_documents_and_refuses_the_key_file()
    {
        TestPeer stranger = AddPrivate("stranger");
        Pass(10);
        _office.Leave();
        stranger.Leave();
        World.Run(() => _shop.Mesh.Storage.StoreAsync("sale", 7, new() { Space = DocumentSpace.Shared }));
        _shop.Leave();

        Adopt();
        Array.ForEach([_shop, stranger], peer => peer.Start());
        Pass(60);

        Assert.All([_office, _shop], peer => Assert.Equal(7, World.Run(() => peer.Mesh.Storage.GetAsync<int>("sale"))));
        Assert.Equal([_shop.Id], _office.Mesh.GetPeers().Select(link => link.PeerId));
        Assert.Empty(stranger.Mesh.GetPeers());
        Assert.Contains(stranger.Mesh.GetStatus().UnreachablePeers, peer => peer.Cause.Contains("network is managed", StringComparison.Ordinal));
    }

    [Fact]
    public void Durable_message_from_before_the_adoption_waits_until_its_sender_is_admitted()
    {
        Pass(10);
        EnqueuedMessage sale = World.Run(() => _shop.Mesh.EnqueueAsync(To.Name("office"), "sales", 7, TimeSpan.FromDays(1)));
        Pass(10);
        Array.ForEach([_office, _shop], peer => peer.Leave());

        Adopt();
        List<int> handled = Serve(_office, "sales");
        Pass(120);
        Assert.Empty(handled);

        _shop.Start();
        Pass(60);
        Assert.Equal([7], handled);
        World.Run(() => _shop.Mesh.WaitForReceiptAsync(sale.MessageId));
    }

    [Fact]
    public void Arrival_of_the_keys_neither_repeats_a_delivery_nor_fails_a_call()
    {
        Pass(10);
        World.Run(() => _shop.Mesh.Storage.StoreAsync("sale", 7, new() { Space = DocumentSpace.Shared }));
        World.Run(() => _office.Mesh.EnqueueAsync(To.Name("shop"), "commands", 1, TimeSpan.FromDays(1)));
        Pass(10);
        Array.ForEach([_office, _shop], peer => peer.Leave());
        Adopt();
        _office.Leave();
        _shop.Start();
        List<int> handled = Serve(_shop, "commands", seconds: 5);
        Pass(60);

        _office.Start();
        int sale = World.Run(async () =>
        {
            await _shop.Mesh.Roster.WaitUntilAdmittedAsync();
            return await _shop.Mesh.Storage.GetAsync<int>("sale");
        });
        Pass(60);

        Assert.Equal(7, sale);
        Assert.Equal([1], handled);
    }

    [Fact]
    public void Member_that_waits_for_its_admission_is_not_advised_to_prune_its_documents()
    {
        Pass(10);
        World.Run(() => _shop.Mesh.Storage.StoreAsync("sale", 7, new() { Space = DocumentSpace.Shared }));
        Array.ForEach([_office, _shop], peer => peer.Leave());
        Adopt();
        _office.Leave();
        Listener log = new();
        World.System.EventStream.Subscribe(log, typeof(Warning));

        _shop.Start();
        Pass(60);

        string[] warnings = [.. log.Messages.OfType<Warning>().Select(warning => $"{warning.Message}")];
        Assert.Contains(warnings, warning => warning.Contains("waiting for admin", StringComparison.Ordinal));
        Assert.DoesNotContain(warnings, warning => warning.Contains("prune", StringComparison.Ordinal));
    }

    private TestPeer AddPrivate(string name) => Add(name, mesh => (_options[name], mesh.NetworkKey, mesh.StatePath) = (mesh, _key, "state"));

    /// <summary>Starts the office as the first admin, and gives the shop an invitation for its next start.</summary>
    private void Adopt()
    {
        (MeshOptions office, MeshOptions shop) = (_options["office"], _options["shop"]);
        office.SignalingUrl = World.Hub.Address;
        office.RequireManagedNetwork = true;
        ManagedSetup.Create(
            office.Freeze(), _office.State!.Roster, (_office.Key!, World.RecoveryKey, World.Verifier), new Random(2), World.Time.GetUtcNow());
        office.NetworkKey = shop.NetworkKey = null;
        _office.Start();
        shop.Invitation = World.Run(() => _office.Mesh.Roster.InviteAsync("shop", ["shop"]));
    }
}
