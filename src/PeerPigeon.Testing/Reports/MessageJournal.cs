using Newtonsoft.Json;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.TestKit;

/// <summary>Writes the messages and the network changes of one run of a peer to the <see cref="RunJournal"/>.</summary>
/// <param name="onReceived">Called for each topic message, request and durable message that arrives.</param>
internal sealed class MessageJournal(RunJournal journal, string peer, Action onReceived) : IMessageTap
{
    private bool _hasStopped;

    public void Watch(PeerPigeonMesh mesh)
    {
        mesh.View.Messaging.Tap = this;
        mesh.View.Events.MessageReceived += OnMessage;
        mesh.View.Events.StatusNoted += OnStatus;
        journal.AddPresence(peer, mesh.GetStatus().NetworkName.Value);
    }

    /// <summary>A crashed mesh runs on for a moment, and what it does then has not happened.</summary>
    public void Stop()
    {
        _hasStopped = true;
        journal.AddPresence(peer, network: null);
    }

    public void OnSent(string topic, object? value, bool isDurable) =>
        Add($"{(isDurable ? "enqueues" : "sends")} '{topic}' {RunJournal.Show(value)}");

    public void OnFailed(string topic, Exception error) => Add($"its call of '{topic}' fails: {(error as MeshException)?.Code ?? error.Message}");

    public void OnReceived(string topic, object? value, PeerId from)
    {
        Add($"receives '{topic}' {RunJournal.Show(value)} from {from}");
        onReceived();
    }

    public void OnReply(string topic, object? value, PeerId from) => Add($"gets the reply {RunJournal.Show(value)} to '{topic}' from {from}");

    private void OnMessage(MeshMessage message) =>
        Add($"receives the {(message.Direct ? "direct message" : "broadcast")} {message.Content.ToString(Formatting.None)} from {message.From}");

    private void OnStatus(MeshStatusChanged change)
    {
        if (_hasStopped || change.Change != MeshStatusChange.Network)
            return;
        journal.Add(JournalKind.Network, peer, change.Message);
        journal.AddPresence(peer, change.Status.NetworkName.Value);
    }

    private void Add(string text)
    {
        if (!_hasStopped)
            journal.Add(JournalKind.Message, peer, text);
    }
}
