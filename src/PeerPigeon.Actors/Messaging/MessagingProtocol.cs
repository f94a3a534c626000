using System.Collections.Immutable;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The messages of the <see cref="MessagingActor"/>.</summary>
internal static class MessagingProtocol
{
    /// <summary>A command of the API, which the mesh actor forwards.</summary>
    public interface ICommand : MeshProtocol.ICommand;

    /// <summary>A command with a result.</summary>
    public interface ICall : ICommand, IHasPromise;

    /// <summary>A call that belongs to one network.</summary>
    public interface INetworkCall : ICall
    {
        /// <summary>Set when the call is submitted.</summary>
        NetworkName Network { get; set; }
    }

    /// <summary>The <see cref="EndpointRegistry"/> has a new snapshot.</summary>
    public sealed record EndpointsChanged : ICommand, INotification;

    /// <summary>A call with a result.</summary>
    public abstract class NetworkCall<T> : INetworkCall
    {
        public NetworkName Network { get; set; }

        public TaskCompletionSource<T> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public virtual void Fail(MeshException error) => Result.TrySetException(error);
    }

    /// <summary>The result of an <see cref="OutgoingCall"/>.</summary>
    public sealed record Answer(PeerId From, string? FromName, ReadOnlyMemory<byte> Body);

    /// <summary>The caller no longer waits.</summary>
    public sealed record CancelAsk(OutgoingCall Call) : ICommand, INotification;

    /// <summary>Finds all matching members that handle a topic or, without a topic, exactly one member.</summary>
    public sealed class Lookup(To to, string? topic, TimeSpan timeout) : NetworkCall<Found>
    {
        public To To => to;

        public string? Topic => topic;

        /// <inheritdoc cref="CallOptions.IncludeAbsent" />
        public bool IncludesAbsent { get; init; }

        /// <summary>Whether the caller follows <see cref="Found.Next"/>.</summary>
        public bool IsIncremental { get; init; }

        public TimeSpan Timeout => timeout;
    }

    /// <summary>Completes when the selected members have acknowledged this peer's current profile.</summary>
    public sealed class ConfirmProfile(To members, TimeSpan timeout) : NetworkCall<bool>
    {
        /// <summary>Whether the mesh makes the call only to learn the members.</summary>
        public bool IsInternal { get; init; }

        public To Members => members;

        public TimeSpan Timeout => timeout;
    }

    /// <summary>The result of <see cref="Lookup"/>, and how much of its timeout it used.</summary>
    public sealed record Found(ImmutableArray<(PeerId Id, string? Name)> Members, TimeSpan Waited)
    {
        /// <summary>The members that match and cannot be asked.</summary>
        public ImmutableArray<AbsentMember> Absent { get; init; } = [];

        /// <summary>The lookup that goes on waiting for the absent members, and finds only further ones; null if this result is final.</summary>
        public Lookup? Next { get; init; }
    }

    public sealed record AbsentMember(PeerId Id, string? Name, MeshException Error);

    /// <summary>Completes when no further handler will start.</summary>
    public sealed class Drain : ShutdownStep;

    /// <summary>Completes when all reachable members have acknowledged their messages, or two seconds after the last expected one arrived.</summary>
    /// <param name="extendsOnProgress">Whether the two seconds start again as long as data is being acknowledged.</param>
    public sealed class Flush(bool extendsOnProgress) : ShutdownStep
    {
        private volatile bool _refusesCalls;

        public bool ExtendsOnProgress => extendsOnProgress;

        /// <summary>Whether calls that would send something fail. Otherwise a steady caller would keep the queues from ever being empty.</summary>
        public bool RefusesCalls
        {
            get => _refusesCalls || Done.Task.IsCompleted;
            set => _refusesCalls = value;
        }
    }

    public abstract class ShutdownStep : ICall
    {
        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Fail(MeshException error) => Done.TrySetResult();
    }

    /// <summary>From the storage actor during a stop: other members now have the documents that were only in memory.</summary>
    public sealed record DocumentsShared : IDeadLetterSuppression;

    /// <summary>Opens a tunnel to one of some members of the directory.</summary>
    public sealed class OpenTunnel(To to, IReadOnlyList<PeerId> candidates, string service) : NetworkCall<Tunnel>
    {
        public To To => to;

        public IReadOnlyList<PeerId> Candidates => candidates;

        public string Service => service;

        /// <summary>The candidate that was tried; null if none is present.</summary>
        public PeerId? Chosen { get; set; }
    }
}
