using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Sees the application's topic messages, requests and durable messages, so that a simulation can list them in its report.</summary>
internal interface IMessageTap
{
    void OnSent(string topic, object? value, bool isDurable);

    void OnFailed(string topic, Exception error);

    void OnReceived(string topic, object? value, PeerId from);

    void OnReply(string topic, object? value, PeerId from);
}
