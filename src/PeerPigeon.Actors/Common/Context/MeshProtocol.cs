using Akka.Event;

namespace PeerPigeon.Actors;

/// <summary>The commands and replies of the <see cref="MeshActor"/>, the only actor that the public API sends to.</summary>
internal static partial class MeshProtocol
{
    /// <summary>A command to the mesh; answered with <see cref="Done"/>, the router's reply, or <see cref="Refused"/>.</summary>
    public interface ICommand : IDeadLetterSuppression;

    /// <summary>Reply: the command succeeded.</summary>
    public sealed record Done : IDeadLetterSuppression;

    /// <summary>Reply: the command failed.</summary>
    /// <param name="Code">One of <see cref="MeshErrors"/>.</param>
    /// <param name="Message">A description that names the subject, the value, the limit and the remedy.</param>
    public sealed record Refused(string Code, string Message) : IDeadLetterSuppression
    {
        /// <inheritdoc cref="MeshException.BatchIndex" />
        internal int? BatchIndex { get; init; }
    }
}
