using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests.Isolation;

/// <summary>Makes the calls of the applications, and checks what each call confirms.</summary>
internal sealed class Workload(Ledger ledger, Random random, IReadOnlyList<Application> everyone)
{
    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    /// <summary>The values whose calls have reported that they arrived.</summary>
    public List<Mark> Confirmed { get; } = [];

    /// <summary>Starts a random share of all calls, without waiting for any.</summary>
    public void Burst(Application app, double share = 0.3)
    {
        foreach (Feature feature in Enum.GetValues<Feature>().Where(_ => random.NextDouble() < share))
            _ = CallAsync(app, feature, inGlobal: random.Next(2) == 0);
        if (random.NextDouble() < share)
            _ = app.Mesh.Storage.Counter(Watchers.Shared).AddAsync(Scenario.UnitOf(app.Home));
        if (random.NextDouble() < share / 2)
            Delete(app);
    }

    public async Task<Mark> CallAsync(Application app, Feature feature, bool inGlobal, PeerId? to = null)
    {
        Mark mark = ledger.Issue(feature, app);
        to ??= ChooseAddressee(app);
        bool asksItself = feature == Feature.Request && to == app.Peer.Id;
        bool isLocal = app.IsConnected && (feature is Feature.Topic or Feature.Group or Feature.Record || asksItself);
        try
        {
            bool isConfirmed = await SendAsync(mark, to.Value, inGlobal);
            mark.IsAccepted = true;
            ledger.Trace($"{mark}, InGlobal = {inGlobal}: accepted");

            // A peer acknowledges a direct message before its handler runs, so a crash can come between the two.
            bool mayBeUnhandled = feature == Feature.Direct && everyone.Any(other => other.Peer.Id == to && other.CrashedAt >= mark.SentAt);
            if (isConfirmed && !mayBeUnhandled)
                Confirmed.Add(mark);
        }
        catch (MeshException error)
        {
            ledger.Trace($"{mark}: {error.Code}, {error.Message}");
            ledger.Require(!isLocal || error.Code != MeshErrors.HomeAway, Rule.Accounted, "own endpoint", $"{mark}: {error.Message}");
        }
        catch (IOException) when (feature == Feature.ByteStream)
        {
            // The stream has reported its loss.
        }

        mark.HasReturned = true;
        return mark;
    }

    private PeerId ChooseAddressee(Application app) => random.Next(6) switch
    {
        0 => app.Peer.Id,
        > 1 when app.Mesh.GetPeers() is [_, ..] linked => linked[random.Next(linked.Count)].PeerId,
        _ => everyone[random.Next(everyone.Count)].Peer.Id,
    };

    // Returns whether the call has confirmed the arrival.
    private async Task<bool> SendAsync(Mark mark, PeerId to, bool inGlobal)
    {
        (IPeerPigeonMesh mesh, string text) = (mark.Sender.Mesh, mark.Text);
        (SendOptions send, CallOptions call) = (new(Carry: random.Next(3) == 0) { InGlobal = inGlobal }, new() { InGlobal = inGlobal });
        string request = inGlobal ? Application.PublicRequest : Application.Request;
        bool follows = !mark.Home.IsPrivate && mesh.GetStatus().Fallback.State is FallbackPhase.Fallback or FallbackPhase.Returning;
        mark.MayEnterGlobal = mark.Feature switch
        {
            Feature.Broadcast or Feature.Direct => mark.Home.IsPrivate ? inGlobal : follows || send.Carry,
            Feature.Binary or Feature.File => follows,
            Feature.Record or Feature.Topic or Feature.Request or Feature.RequestToAll => inGlobal,
            _ => false,
        };

        switch (mark.Feature)
        {
            case Feature.Broadcast:
                ledger.See(text, (await mesh.SendMessageAsync(text, send)).NetworkName, "result", observer: null);
                mark.Links = [.. mesh.GetPeers().Where(link => link.NetworkName == mark.Network)];
                break;
            case Feature.Direct: return (await mesh.SendDirectMessageAsync(to, new JValue(text), send)).Acknowledged;
            case Feature.Binary:
                await mesh.SendBinaryAsync(to, Encoding.UTF8.GetBytes(text));
                mark.Links = [.. mesh.GetPeers().Where(link => link.PeerId == to)];
                break;
            case Feature.File:
                return (await mesh.SendStreamAsync(to, new MemoryStream(Encoding.UTF8.GetBytes(text)), new() { Confirm = true })).IsConfirmed;
            case Feature.Record: await mesh.Dht.PutAsync(Watchers.Record, text, new() { InGlobal = inGlobal }); break;
            case Feature.Topic: await mesh.PublishAsync(Application.Topic, text, call); break;
            case Feature.Group: await mesh.PublishAsync(Application.GroupTopic, text); break;
            case Feature.Request: return await mesh.AskAsync<string>(to, request, text, call) == text;
            case Feature.RequestToAll: return await AskAllAsync(mesh.AskAllAsync<string>(To.All, request, text, call));
            case Feature.ByteStream: return await EchoAsync(mesh, to, text);
            case Feature.Durable: await EnqueueAsync(mark, to); break;
            case Feature.Work: await EnqueueAsync(mark, To.Any); break;
            case Feature.Document: await mesh.Storage.StoreAsync(text, text, Shared); break;
            case Feature.Update: await mesh.Storage.Bucket(Watchers.Bucket).UpdateAsync("log", before => $"{before} {text}", Shared); break;
            case Feature.Map: await mesh.Storage.Map(Watchers.Shared).SetAsync(text, 1); break;
            case Feature.Set: await mesh.Storage.Bucket(Watchers.Bucket).Set(Watchers.Shared).AddAsync(text); break;
        }

        return false;
    }

    private static async Task<bool> AskAllAsync(IAsyncEnumerable<MemberReply<string>> replies)
    {
        var isAnswered = false;
        await foreach (MemberReply<string> reply in replies)
            isAnswered |= reply.Error is null;
        return isAnswered;
    }

    private static async Task<bool> EchoAsync(IPeerPigeonMesh mesh, PeerId to, string text)
    {
        await using ServiceStream stream = await mesh.OpenAsync(to, Application.Service);
        await stream.WriteAsync(Encoding.UTF8.GetBytes(text));
        return await stream.ReadAsync(new byte[64]) > 0;
    }

    private async Task EnqueueAsync(Mark mark, To to)
    {
        mark.MessageId = (await mark.Sender.Mesh.EnqueueAsync(to, Application.Durable, mark.Text, TimeSpan.FromDays(1))).MessageId;
        _ = AwaitReceiptAsync(mark);
    }

    private async Task AwaitReceiptAsync(Mark mark)
    {
        try
        {
            await mark.Sender.Mesh.WaitForReceiptAsync(mark.MessageId!);
            Confirmed.Add(mark);
        }
        catch (MeshException error)
        {
            ledger.Require(error.Code != MeshErrors.NotFound, Rule.Accounted, "receipt", $"{mark}: {error.Message}");
        }
    }

    private void Delete(Application app)
    {
        Mark[] stored =
            [.. ledger.Marks.Where(mark => mark.Home == app.Home && mark is { Feature: Feature.Document or Feature.Map, IsAccepted: true })];
        if (stored.Length == 0)
            return;
        Mark chosen = stored[random.Next(stored.Length)];
        chosen.IsDeleted = true;
        _ = chosen.Feature == Feature.Map
            ? app.Mesh.Storage.Map(Watchers.Shared).RemoveAsync(chosen.Text)
            : app.Mesh.Storage.DeleteAsync(chosen.Text);
    }
}
