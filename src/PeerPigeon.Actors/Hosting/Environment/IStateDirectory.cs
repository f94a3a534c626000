using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Hosting;

/// <summary>The state directory of one run of a peer, real or simulated. It is locked until it is disposed.</summary>
internal interface IStateDirectory : IDisposable
{
    IPeerKey Key { get; }

    IPreferenceStore Preferences { get; }

    IRosterStore Roster { get; }

    /// <summary>The options with the path and the name that belong to this directory, if replicas share theirs.</summary>
    PeerOptions ApplyTo(PeerOptions options) => options;

    /// <summary>The mesh is starting. Logs what is wrong with the directory.</summary>
    /// <exception cref="InvalidOperationException">Another mesh has taken over the directory.</exception>
    void OnStarting(ILoggingAdapter log);

    /// <summary>Opens the stores of records, documents and known peers. The caller closes them before it disposes the directory.</summary>
    Task<IStateStores> OpenStoresAsync(MeshView view, MeshSettings settings, IMeshClock clock, ILoggingAdapter log);

    /// <summary>Loads the message encryption keys into a cipher that also saves new ones.</summary>
    /// <param name="monotonic">Measures the running time.</param>
    MessageCipher OpenCipher(Func<TimeSpan> monotonic, ILoggingAdapter log);
}
