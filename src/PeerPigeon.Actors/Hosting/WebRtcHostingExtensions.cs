using Akka.Hosting;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Akka.Hosting extension methods that select the WebRTC stack of a host.</summary>
public static class WebRtcHostingExtensions
{
    /// <summary>
    /// Replaces the built-in WebRTC stack. The stack is created once, when the first mesh starts, with the settings in <c>peerpigeon.webrtc</c>.
    /// </summary>
    /// <param name="akka">The builder of the host's actor system.</param>
    /// <param name="create">Creates the stack. If it throws because a library or an address is unavailable, startup fails with a message that
    /// suggests a workaround.</param>
    public static AkkaConfigurationBuilder WithWebRtc(this AkkaConfigurationBuilder akka, Func<RtcStackOptions, IRtcStack> create)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(create);
        return akka.AddSetup(new SharedSockets.WebRtcSetup(create));
    }
}
