using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>The records on disk cannot be used. The message names the file, what is wrong and what to do.</summary>
internal sealed class RecordStorageException(Diagnosis diagnosis, Exception? cause = null) : Exception(diagnosis.ToString(), cause)
{
    public RecordStorageException(string detail, string? remedy = null, Exception? cause = null)
        : this(new Diagnosis(detail, remedy), cause)
    {
    }

    public Diagnosis Diagnosis => diagnosis;
}
