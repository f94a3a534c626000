namespace PeerPigeon.Actors.Hosting;

/// <summary>The backing field of an option for which "not set" differs from its default. It is mutable, so it must not be copied for a use.</summary>
/// <remarks>For a key that the configuration lacks, the binder reads the property and writes the result back. That is no choice.</remarks>
internal struct Choice<T>
    where T : struct
{
    private bool _wasDefaultRead;

    /// <summary>Null unless it was set.</summary>
    public T? Given { get; set; }

    public T Read(T defaultValue)
    {
        _wasDefaultRead = Given is null;
        return Given ?? defaultValue;
    }

    public void Write(T value, T defaultValue)
    {
        bool isWriteBack = _wasDefaultRead && value.Equals(defaultValue);
        _wasDefaultRead = false;
        if (!isWriteBack)
            Given = value;
    }
}
