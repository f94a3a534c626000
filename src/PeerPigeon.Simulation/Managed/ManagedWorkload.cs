using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>The traffic of a managed network: every member tries everything, whether or not the policy allows it.</summary>
internal sealed class ManagedWorkload(ManagedFleet fleet, RosterCheckers checkers)
{
    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    /// <summary>The policy. Both variants allow the same kinds of traffic, and only the wider one lets shops write <c>stock</c>.</summary>
    public static string Policy(bool isWide) => $$"""
        { "roles": { "shop": {
            "publish": ["news.sales.{name}"], "subscribe": ["news.prices.>"], "call": ["ask.stock"], "serve": ["ask.ping"],
            "read": ["config", "stock"], "write": [{{(isWide ? "\"stock\"" : "")}}], "use": ["direct"] } } }
        """;

    public void Send(ManagedMember sender)
    {
        ManagedMember other = fleet.Pick(fleet.All);
        (string topic, bool maySend, bool mayReceive) = fleet.Pick<(string, bool, bool)>(
        [
            ($"news.sales.{sender.Name}", true, false), ($"news.sales.{other.Name}", other.Name == sender.Name, false), ("news.prices.eu", false, true),
            ("news.secret", false, false),
        ]);
        (string question, bool mayCall, bool mayServe) =
            fleet.Pick<(string, bool, bool)>([("ask.stock", true, false), ("ask.ping", false, true), ("ask.secret", false, false)]);
        fleet.Pick<Action>(
        [
            () => Begin(new(sender, $"publication on {topic}", maySend, mayReceive), (mesh, number) => mesh.PublishAsync(topic, number)),
            () => Begin(
                new(sender, $"durable message on {topic}", maySend, mayReceive),
                (mesh, number) => mesh.EnqueueAsync(other.Peer.Id, topic, number, TimeSpan.FromHours(1))),
            () => Begin(
                new(sender, $"request on {question}", mayCall, mayServe), (mesh, number) => mesh.AskAsync<bool>(other.Peer.Id, question, number)),
            () => Begin(new(sender, "broadcast", false, true), (mesh, number) => mesh.SendMessageAsync(Text(number))),
            () => Begin(new(sender, "direct message", true, true), (mesh, number) => mesh.SendDirectMessageAsync(other.Peer.Id, Text(number))),
            () => Write(sender, fleet.Pick(ManagedMember.Buckets)),
        ])();
    }

    /// <summary>Enqueues a shop's sale for an admin, or an admin's price for a shop, by name.</summary>
    /// <returns>Its number.</returns>
    public int Enqueue(ManagedMember sender, ManagedMember addressee)
    {
        string topic = sender.IsAdmin ? "news.prices.eu" : $"news.sales.{sender.Name}";
        int number = checkers.Add(new(sender, $"durable message on {topic}", ShopsMaySend: !sender.IsAdmin, ShopsMayReceive: sender.IsAdmin));
        sender.Log($"enqueues #{number} for {addressee}");
        sender.Require(mesh => mesh.EnqueueAsync(To.Name(addressee.Name), topic, number, TimeSpan.FromDays(30)));
        return number;
    }

    /// <returns>The number of the document.</returns>
    public int Write(ManagedMember writer, string bucket) => Begin(
        new(writer, $"document in {bucket}", bucket == "stock", bucket != "vault") { IsDocument = true },
        (mesh, number) => mesh.Storage.Bucket(bucket).StoreAsync($"doc-{number}", new JValue(number), Shared));

    /// <returns>The error; null if the request was answered.</returns>
    public MeshException? Ask(ManagedMember caller, ManagedMember server)
    {
        int number = checkers.Add(new(caller, "request on ask.ping", ShopsMaySend: false, ShopsMayReceive: true));
        return caller.Try(mesh => mesh.AskAsync<bool>(To.Name(server.Name), "ask.ping", number));
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private int Begin(ManagedItem item, Func<IPeerPigeonMesh, int, Task> call)
    {
        int number = checkers.Add(item);
        item.Sender.Log($"sends the {item.Kind} #{number}");
        item.Sender.Begin(mesh => call(mesh, number));
        return number;
    }
}
