using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace PeerPigeon.Actors.Common;

/// <summary>Creates objects without running a constructor, to find out which field a getter reads.</summary>
internal static class BlankInstances
{
    [SuppressMessage("Usage", "CA1816", Justification = "A finalizer must not see an object whose constructor has not run.")]
    public static object Create(Type type)
    {
        object blank = RuntimeHelpers.GetUninitializedObject(type);
        GC.SuppressFinalize(blank);
        return blank;
    }
}
